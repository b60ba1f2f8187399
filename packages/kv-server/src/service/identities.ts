// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; it is chance that nodes get from a port
import { createHash, timingSafeEqual } from 'node:crypto';

import type { Refusal } from '@seaworthy/client/wire';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { Rights } from '../machine/access/rights.ts';
import { TooManyPasswords, type Passwords } from './passwords.ts';
import { refusal } from './refusals.ts';
import type { Visitor } from './visitor.ts';

/** A user that is known, and what it may do. */
export interface Identity {
  readonly user: string;
  readonly rights: Rights;
}

/** What was found out about a visitor, as long as nobody changes users or rights. */
interface Finding {
  readonly revision: number;
  /** In log time. */
  readonly endsAt: number;
  readonly result: Identity | Refusal;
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
  #rights: { readonly revision: number; readonly byUser: Map<string, Rights | null> } | null = null;

  constructor(machine: KvStateMachine, passwords: Passwords) {
    this.#machine = machine;
    this.#passwords = passwords;
  }

  /** Who a visitor is, or why it is refused; null where a password must be looked at first: see {@link examine}. */
  of(visitor: Visitor): Identity | Refusal | null {
    const { access, logTime } = this.#machine;
    const known = this.#findings.get(visitor);
    if (known?.revision === access.revision && logTime < known.endsAt) return known.result;
    const finding = this.#find(visitor);
    if (finding !== null) this.#findings.set(visitor, finding);
    return finding?.result ?? null;
  }

  /** Looks at a visitor's password, after which {@link of} knows. Fails where that would have to wait for too many others. */
  async examine(visitor: Visitor): Promise<Refusal | null> {
    const { access } = this.#machine;
    const { revision } = access;
    const [user, password] = visitor.credentials ?? basicIn(visitor.authorization ?? '') ?? ['', ''];
    const stored = access.users.get(user)?.password ?? null;
    try {
      // For a user that does not exist it takes as long, so that nobody finds out who does.
      const fits = await this.#fits(password, stored ?? NOBODY);
      if (fits && stored !== null) this.#remember(digestOf(stored, password));
      else this.#findings.set(visitor, { revision, endsAt: Infinity, result: WRONG });
      return null;
    } catch (error) {
      if (error instanceof TooManyPasswords) return refusal('busy', error.message);
      throw error;
    }
  }

  /** All clients of a user may come at once, such as after a failure; they wait for one answer. */
  #fits(password: string, stored: string): Promise<boolean> {
    const digest = digestOf(stored, password);
    const known = this.#examined.get(digest);
    if (known !== undefined) return known;
    const examined = this.#passwords.fits(password, stored).finally(() => this.#examined.delete(digest));
    this.#examined.set(digest, examined);
    return examined;
  }

  #find({ authorization, certificate, credentials, outlivesLogin = false }: Visitor): Finding | null {
    if (credentials !== undefined) return this.#findByPassword(...credentials);
    if (authorization === undefined) {
      if (certificate === undefined) return this.#finding(refusal('unauthenticated', WHO));
      return this.#identify(
        certificate,
        `the client certificate is that of ${certificate}, which is no user`,
      );
    }
    const token = /^bearer +(\S+)$/i.exec(authorization)?.[1];
    if (token !== undefined) return this.#findByToken(token, outlivesLogin);
    const basic = basicIn(authorization);
    if (basic === null)
      return this.#finding(refusal('unauthenticated', 'expected Authorization to be Basic or Bearer'));
    return this.#findByPassword(...basic);
  }

  #findByPassword(user: string, password: string): Finding | null {
    const stored = this.#machine.access.users.get(user)?.password ?? null;
    if (stored === null || !this.#fitting.has(digestOf(stored, password))) return null;
    return this.#identify(user, WRONG.message);
  }

  #findByToken(text: string, outlivesLogin: boolean): Finding {
    const [id = '', secret = ''] = text.split('.');
    const token = this.#machine.access.tokens.get(id);
    const endsAt = outlivesLogin && token?.isLogin === true ? Infinity : (token?.endsAt ?? Infinity);
    const isRight =
      token !== undefined &&
      this.#machine.logTime < endsAt &&
      timingSafeEqual(Buffer.from(token.hash), Buffer.from(hashOfSecret(secret)));
    if (!isRight) return this.#finding(refusal('unauthenticated', 'the token is unknown, or has expired'));
    return { ...this.#identify(token.user, 'the user of the token is gone'), endsAt };
  }

  #identify(user: string, otherwise: string): Finding {
    const rights = this.#rightsOf(user);
    return this.#finding(rights === null ? refusal('unauthenticated', otherwise) : { user, rights });
  }

  #finding(result: Identity | Refusal): Finding {
    return { revision: this.#machine.access.revision, endsAt: Infinity, result };
  }

  #rightsOf(user: string): Rights | null {
    const { access } = this.#machine;
    const { revision } = access;
    if (this.#rights?.revision !== revision) this.#rights = { revision, byUser: new Map() };
    const { byUser } = this.#rights;
    const known = byUser.get(user);
    if (known !== undefined) return known;
    const rights = access.rightsOf(user);
    if (rights !== null) byUser.set(user, rights);
    return rights;
  }

  #remember(digest: string): void {
    const [oldest] = this.#fitting;
    if (this.#fitting.size >= MAX_REMEMBERED && oldest !== undefined) this.#fitting.delete(oldest);
    this.#fitting.add(digest);
  }
}

const WRONG = refusal('unauthenticated', 'the user name or the password is wrong');
/** Of a password that nobody has, as nobody can make this digest. */
const NOBODY = `scrypt$32768$8$3$${'A'.repeat(22)}==$${'A'.repeat(43)}=`;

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
