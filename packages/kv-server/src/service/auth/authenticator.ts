import { isUtf8 } from 'node:buffer';
// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; only randomness must come from a port
import { createHash, timingSafeEqual } from 'node:crypto';

import type { ErrorReply } from '@seaworthy/client/wire';

import type { Requester } from '../../admission/fair-queue.ts';
import { WRONG_PASSWORD, WRONG_TOKEN } from '../../machine/access/judge.ts';
import type { Sender } from '../../machine/access/sender.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { refusal } from '../refusals.ts';
import { addressOf, type Caller } from './caller.ts';
import { TooManyPasswords, type Passwords } from './passwords.ts';

/** A cached result, valid until users or permissions change. */
interface Authentication {
  readonly revision: number;
  /** When the result expires, in log time. */
  readonly endsAt: number;
  readonly result: Sender | ErrorReply;
}

/**
 * The number of verified passwords that are cached. They are cached because programs send their password with each
 * request.
 */
const MAX_REMEMBERED = 1_000;
const CREDENTIALS_REQUIRED =
  'access control is on: send a user with its password, a token, or a client certificate';

/** Authenticates callers by password, token or client certificate, against this replica's users. */
export class Authenticator {
  readonly #machine: KvStateMachine;
  readonly #passwords: Passwords;
  readonly #authentications = new WeakMap<Caller, Authentication>();
  /** The verified passwords. Each is kept as a digest of the stored hash together with the password that matched it. */
  readonly #verified = new Set<string>();
  /** Verifications in progress, by digest. */
  readonly #verifying = new Map<string, Promise<boolean>>();
  /**
   * For each caller with a wrong password, the stored hash that the password did not match. The password counts as
   * wrong until that hash changes.
   */
  readonly #wrongFor = new WeakMap<Caller, string | null>();
  /** The user that each caller last authenticated as. */
  readonly #lastUsers = new WeakMap<Caller, string>();

  constructor(machine: KvStateMachine, passwords: Passwords) {
    this.#machine = machine;
    this.#passwords = passwords;
  }

  /**
   * The caller's identity, or a refusal. Null if the caller's password must first be checked with {@link
   * verifyPassword}.
   */
  of(caller: Caller): Sender | ErrorReply | null {
    const { access, logTime } = this.#machine;
    const known = this.#authentications.get(caller);
    if (known?.revision === access.revision && logTime < known.endsAt) return known.result;
    const authentication = this.#find(caller);
    if (authentication === null) return null;
    this.#authentications.set(caller, authentication);
    if ('user' in authentication.result) this.#lastUsers.set(caller, authentication.result.user);
    return authentication.result;
  }

  /** The user that the caller last authenticated as, even if the credential is no longer valid. */
  lastUserOf(caller: Caller): string | null {
    return this.#lastUsers.get(caller) ?? null;
  }

  /**
   * The user name that was sent with the caller's password. Returns null if no such user exists, because the name may
   * then be a password that was typed into the wrong field.
   */
  claimOf(caller: Caller): string | null {
    const user = passwordOf(caller)?.[0];
    return user !== undefined && this.#machine.access.users.has(user) ? user : null;
  }

  /**
   * Verifies the caller's password, so that {@link of} has a result. Resolves to `busy` if the queue is full.
   */
  async verifyPassword(caller: Caller): Promise<ErrorReply | null> {
    const [user, password] = passwordOf(caller) ?? ['', ''];
    const stored = this.#machine.access.users.get(user)?.password ?? null;
    try {
      // Verifying an unknown user takes just as long as verifying a known user, so that timing does not reveal which
      // users exist.
      const fits = await this.#fits(password, stored ?? DUMMY_HASH, [addressOf(caller), user]);
      if (fits && stored !== null) this.#remember(digestOf(stored, password));
      else this.#wrongFor.set(caller, stored);
      return null;
    } catch (error) {
      if (error instanceof TooManyPasswords) return refusal('busy', error.message);
      throw error;
    }
  }

  /**
   * Verifies a password. Concurrent requests with the same credentials share one verification, because all clients of a
   * user may reconnect at once after a failure.
   */
  #fits(password: string, stored: string, requester: Requester): Promise<boolean> {
    // Include the user name in the digest. Otherwise, two unknown users would share a verification, and the timing
    // would reveal that they do not exist.
    const digest = digestOf(stored, JSON.stringify([requester[1], password]));
    const known = this.#verifying.get(digest);
    if (known !== undefined) return known;
    const verifying = this.#passwords
      .fits(password, stored, requester)
      .finally(() => this.#verifying.delete(digest));
    this.#verifying.set(digest, verifying);
    return verifying;
  }

  #find(caller: Caller): Authentication | null {
    const { authorization, certificate, outlivesLogin = false } = caller;
    const claim = passwordOf(caller);
    if (claim !== null) return this.#findByPassword(caller, ...claim);
    if (authorization === undefined) {
      if (certificate === undefined)
        return this.#authentication(refusal('unauthenticated', CREDENTIALS_REQUIRED));
      if (this.#machine.access.users.has(certificate))
        return this.#authentication({ user: certificate, by: 'certificate', credential: '' });
      const message = `the client certificate is for ${certificate}, but there is no user with that name`;
      return this.#authentication(refusal('unauthenticated', message));
    }
    const token = /^bearer +(\S+)$/i.exec(authorization)?.[1];
    if (token !== undefined) return this.#findByToken(token, outlivesLogin);
    return this.#authentication(refusal('unauthenticated', 'expected Authorization to be Basic or Bearer'));
  }

  #findByPassword(caller: Caller, user: string, password: string): Authentication | null {
    const stored = this.#machine.access.users.get(user)?.password ?? null;
    if (this.#wrongFor.get(caller) === stored) return this.#authentication(WRONG_PASSWORD);
    if (stored === null || !this.#verified.has(digestOf(stored, password))) return null;
    return this.#authentication({ user, by: 'password', credential: stored });
  }

  #findByToken(text: string, outlivesLogin: boolean): Authentication {
    const [id = '', secret = ''] = text.split('.');
    const token = this.#machine.access.tokens.get(id);
    const endsAt = outlivesLogin && token?.isLogin === true ? Infinity : (token?.endsAt ?? Infinity);
    const isRight =
      token !== undefined &&
      this.#machine.logTime < endsAt &&
      timingSafeEqual(Buffer.from(token.hash), Buffer.from(hashOfSecret(secret)));
    if (!isRight) return this.#authentication(WRONG_TOKEN);
    return { ...this.#authentication({ user: token.user, by: 'token', credential: id }), endsAt };
  }

  #authentication(result: Sender | ErrorReply): Authentication {
    return { revision: this.#machine.access.revision, endsAt: Infinity, result };
  }

  #remember(digest: string): void {
    const [oldest] = this.#verified;
    if (this.#verified.size >= MAX_REMEMBERED && oldest !== undefined) this.#verified.delete(oldest);
    this.#verified.add(digest);
  }
}

/** A hash that no known password matches. */
const DUMMY_HASH = `scrypt$32768$8$3$${'A'.repeat(22)}==$${'A'.repeat(43)}=`;

/** The user name and password that the caller sent, if any. */
function passwordOf({
  credentials,
  authorization,
}: Caller): readonly [user: string, password: string] | null {
  return credentials ?? (authorization === undefined ? null : basicIn(authorization));
}

/** Parses the user and password of the Basic authentication scheme (RFC 7617). */
function basicIn(authorization: string): readonly [user: string, password: string] | null {
  const encoded = /^basic +(\S+)$/i.exec(authorization)?.[1];
  if (encoded === undefined) return null;
  const bytes = Buffer.from(encoded, 'base64');
  // Decoding other bytes would make different passwords equal.
  if (!isUtf8(bytes)) return null;
  const text = bytes.toString();
  const cut = text.indexOf(':');
  return cut < 0 ? null : [text.slice(0, cut), text.slice(cut + 1)];
}

/** The form in which a token's secret is stored. A fast hash suffices, as the secret is too long to guess. */
export function hashOfSecret(secret: string): string {
  return createHash('sha256').update(secret).digest('base64');
}

function digestOf(stored: string, password: string): string {
  return createHash('sha256').update(`${stored}\n${password}`).digest('base64');
}
