// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; it is chance that nodes get from a port
import { createHash, timingSafeEqual } from 'node:crypto';

import type { Refusal } from '@seaworthy/client/wire';

import type { Party } from '../../admission/fair-queue.ts';
import { WRONG_PASSWORD, WRONG_TOKEN } from '../../machine/access/judge.ts';
import type { Sender } from '../../machine/access/sender.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { refusal } from '../refusals.ts';
import { addressOf, type Visitor } from './caller.ts';
import { TooManyPasswords, type Passwords } from './passwords.ts';

/** What was found out about a visitor, as long as nobody changes users or rights. */
interface Finding {
  readonly revision: number;
  /** In log time. */
  readonly endsAt: number;
  readonly result: Sender | Refusal;
}

/** Passwords that fit are remembered, as programs send them with each request. */
const MAX_REMEMBERED = 1_000;
const WHO = 'access control is on: send a user with its password, a token, or a client certificate';

/** Finds out who visitors are, by the users that are known here. */
export class Identities {
  readonly #machine: KvStateMachine;
  readonly #passwords: Passwords;
  readonly #findings = new WeakMap<Visitor, Finding>();
  /** Digests of what is stored for a user with the password that fits. */
  readonly #fitting = new Set<string>();
  /** Those that are being looked at. */
  readonly #examined = new Map<string, Promise<boolean>>();
  /** What was stored for the user when the password of a visitor did not fit. It stays wrong whatever else changes. */
  readonly #wrongFor = new WeakMap<Visitor, string | null>();
  /** The user that a visitor was last found to be. */
  readonly #lastUsers = new WeakMap<Visitor, string>();

  constructor(machine: KvStateMachine, passwords: Passwords) {
    this.#machine = machine;
    this.#passwords = passwords;
  }

  /** Who a visitor is, or why it is refused; null where a password must be looked at first: see {@link examine}. */
  of(visitor: Visitor): Sender | Refusal | null {
    const { access, logTime } = this.#machine;
    const known = this.#findings.get(visitor);
    if (known?.revision === access.revision && logTime < known.endsAt) return known.result;
    const finding = this.#find(visitor);
    if (finding === null) return null;
    this.#findings.set(visitor, finding);
    if ('user' in finding.result) this.#lastUsers.set(visitor, finding.result.user);
    return finding.result;
  }

  /** The user that a visitor was last found to be, also where its credential has ended since. */
  lastUserOf(visitor: Visitor): string | null {
    return this.#lastUsers.get(visitor) ?? null;
  }

  /** The user whose password a visitor claims to have; null where there is no such user, as the name may be a mistyped password. */
  claimOf(visitor: Visitor): string | null {
    const user = passwordOf(visitor)?.[0];
    return user !== undefined && this.#machine.access.users.has(user) ? user : null;
  }

  /** Looks at a visitor's password, after which {@link of} knows. Fails where that would have to wait for too many others. */
  async examine(visitor: Visitor): Promise<Refusal | null> {
    const [user, password] = passwordOf(visitor) ?? ['', ''];
    const stored = this.#machine.access.users.get(user)?.password ?? null;
    try {
      // For a user that does not exist it takes as long, so that nobody finds out who does.
      const fits = await this.#fits(password, stored ?? NOBODY, [addressOf(visitor), user]);
      if (fits && stored !== null) this.#remember(digestOf(stored, password));
      else this.#wrongFor.set(visitor, stored);
      return null;
    } catch (error) {
      if (error instanceof TooManyPasswords) return refusal('busy', error.message);
      throw error;
    }
  }

  /** All clients of a user may come at once, such as after a failure; they wait for one answer. */
  #fits(password: string, stored: string, party: Party): Promise<boolean> {
    // With the name, or else two users that do not exist would be told by their shared answer.
    const digest = digestOf(stored, JSON.stringify([party[1], password]));
    const known = this.#examined.get(digest);
    if (known !== undefined) return known;
    const examined = this.#passwords
      .fits(password, stored, party)
      .finally(() => this.#examined.delete(digest));
    this.#examined.set(digest, examined);
    return examined;
  }

  #find(visitor: Visitor): Finding | null {
    const { authorization, certificate, outlivesLogin = false } = visitor;
    const claim = passwordOf(visitor);
    if (claim !== null) return this.#findByPassword(visitor, ...claim);
    if (authorization === undefined) {
      if (certificate === undefined) return this.#finding(refusal('unauthenticated', WHO));
      if (this.#machine.access.users.has(certificate))
        return this.#finding({ user: certificate, by: 'certificate', credential: '' });
      const message = `the client certificate is that of ${certificate}, which is no user`;
      return this.#finding(refusal('unauthenticated', message));
    }
    const token = /^bearer +(\S+)$/i.exec(authorization)?.[1];
    if (token !== undefined) return this.#findByToken(token, outlivesLogin);
    return this.#finding(refusal('unauthenticated', 'expected Authorization to be Basic or Bearer'));
  }

  #findByPassword(visitor: Visitor, user: string, password: string): Finding | null {
    const stored = this.#machine.access.users.get(user)?.password ?? null;
    if (this.#wrongFor.get(visitor) === stored) return this.#finding(WRONG_PASSWORD);
    if (stored === null || !this.#fitting.has(digestOf(stored, password))) return null;
    return this.#finding({ user, by: 'password', credential: stored });
  }

  #findByToken(text: string, outlivesLogin: boolean): Finding {
    const [id = '', secret = ''] = text.split('.');
    const token = this.#machine.access.tokens.get(id);
    const endsAt = outlivesLogin && token?.isLogin === true ? Infinity : (token?.endsAt ?? Infinity);
    const isRight =
      token !== undefined &&
      this.#machine.logTime < endsAt &&
      timingSafeEqual(Buffer.from(token.hash), Buffer.from(hashOfSecret(secret)));
    if (!isRight) return this.#finding(WRONG_TOKEN);
    return { ...this.#finding({ user: token.user, by: 'token', credential: id }), endsAt };
  }

  #finding(result: Sender | Refusal): Finding {
    return { revision: this.#machine.access.revision, endsAt: Infinity, result };
  }

  #remember(digest: string): void {
    const [oldest] = this.#fitting;
    if (this.#fitting.size >= MAX_REMEMBERED && oldest !== undefined) this.#fitting.delete(oldest);
    this.#fitting.add(digest);
  }
}

/** Of a password that nobody has, as nobody can make this digest. */
const NOBODY = `scrypt$32768$8$3$${'A'.repeat(22)}==$${'A'.repeat(43)}=`;

/** The user and the password that a visitor shows, if it shows any. */
function passwordOf({
  credentials,
  authorization,
}: Visitor): readonly [user: string, password: string] | null {
  return credentials ?? (authorization === undefined ? null : basicIn(authorization));
}

/** User and password of the scheme Basic (RFC 7617). */
function basicIn(authorization: string): readonly [user: string, password: string] | null {
  const encoded = /^basic +(\S+)$/i.exec(authorization)?.[1];
  if (encoded === undefined) return null;
  const text = Buffer.from(encoded, 'base64').toString('utf8');
  const cut = text.indexOf(':');
  return cut < 0 ? null : [text.slice(0, cut), text.slice(cut + 1)];
}

/** What stands in the log for the secret of a token, which is long enough not to be guessed. */
export function hashOfSecret(secret: string): string {
  return createHash('sha256').update(secret).digest('base64');
}

function digestOf(stored: string, password: string): string {
  return createHash('sha256').update(`${stored}\n${password}`).digest('base64');
}
