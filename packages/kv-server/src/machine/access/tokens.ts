import { bytesOfToken } from './sizes.ts';

/** A bearer token that authenticates a user. */
export interface Token {
  readonly user: string;
  readonly hash: string;
  /** The expiry in log time; null if the token never expires. */
  readonly endsAt: number | null;
  readonly note: string;
  /**
   * Set for a login, which is a token that was issued in exchange for a password. A login is revoked when the password
   * changes, and its client can then log in again.
   */
  readonly isLogin?: true | undefined;
}

/** The tokens of all users. They are indexed so that adding a login does not require a scan of all tokens. */
export class Tokens {
  readonly #all = new Map<string, Token>();
  /** The ids of each user's logins, oldest first. */
  readonly #logins = new Map<string, string[]>();
  /** The ids of each user's other tokens. */
  readonly #others = new Map<string, Set<string>>();
  #loginCount = 0;
  #bytes = 0;
  /** No token other than a login expires before this log time. */
  #nextExpiry = Infinity;

  get all(): ReadonlyMap<string, Token> {
    return this.#all;
  }

  get loginCount(): number {
    return this.#loginCount;
  }

  /** The memory that the tokens take. */
  get bytes(): number {
    return this.#bytes;
  }

  add(id: string, token: Token): void {
    this.delete(id);
    this.#all.set(id, token);
    this.#bytes += bytesOfToken(id, token);
    if (token.isLogin !== true) {
      this.#others.set(token.user, (this.#others.get(token.user) ?? new Set<string>()).add(id));
      this.#nextExpiry = Math.min(this.#nextExpiry, token.endsAt ?? Infinity);
      return;
    }
    const logins = this.#logins.get(token.user) ?? [];
    this.#logins.set(token.user, logins);
    logins.splice(this.#positionIn(logins, id), 0, id);
    this.#loginCount++;
  }

  delete(id: string): boolean {
    const token = this.#all.get(id);
    if (token === undefined) return false;
    this.#bytes -= bytesOfToken(id, token);
    if (token.isLogin === true) {
      const logins = this.#logins.get(token.user) as string[];
      logins.splice(this.#positionIn(logins, id), 1);
      if (logins.length === 0) this.#logins.delete(token.user);
      this.#loginCount--;
    } else {
      const others = this.#others.get(token.user) as Set<string>;
      others.delete(id);
      if (others.size === 0) this.#others.delete(token.user);
    }
    return this.#all.delete(id);
  }

  /** The ids of a user's tokens, without the logins. */
  of(user: string): readonly string[] {
    return [...(this.#others.get(user) ?? [])];
  }

  deleteLoginsOf(user: string): void {
    for (const id of this.#logins.get(user)?.toReversed() ?? []) this.delete(id);
  }

  deleteAll(isOver: (token: Token) => boolean): void {
    for (const [id, token] of this.#all) if (isOver(token)) this.delete(id);
  }

  /** Deletes the tokens that have expired at log time `now`, except for logins. */
  deleteExpired(now: number): void {
    if (now < this.#nextExpiry) return;
    this.#nextExpiry = Infinity;
    for (const [id, { isLogin, endsAt }] of this.#all) {
      if (isLogin === true || endsAt === null) continue;
      if (endsAt <= now) this.delete(id);
      else this.#nextExpiry = Math.min(this.#nextExpiry, endsAt);
    }
  }

  /** The login that expires first, among the logins of all users. */
  oldestLogin(): string | undefined {
    let oldest: string | undefined;
    for (const [id = ''] of this.#logins.values())
      if (this.#endOf(id) < Infinity && (oldest === undefined || this.#isOlder(id, oldest))) oldest = id;
    return oldest;
  }

  /**
   * The oldest login of the user who has the most logins. The count of `requester` includes the login that is being
   * added. In a tie, the requester's own login is chosen.
   */
  oldestLoginOfBusiestUser(requester: string): string | undefined {
    const own = this.#logins.get(requester) ?? [];
    let [busiest, most]: [string, readonly string[]] = [requester, own];
    for (const [user, logins] of this.#logins)
      if (logins.length > most.length || (logins.length === most.length && user < busiest))
        [busiest, most] = [user, logins];
    return (own.length + 1 >= most.length ? own[0] : undefined) ?? most[0];
  }

  #positionIn(logins: readonly string[], id: string): number {
    let [low, high] = [0, logins.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#isOlder(logins[middle] as string, id)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Whether token `a` expires before token `b`. Ties are broken by id rather than by insertion order, because a replica
   * that has restored a snapshot inserts its tokens in a different order.
   */
  #isOlder(a: string, b: string): boolean {
    return this.#endOf(a) < this.#endOf(b) || (this.#endOf(a) === this.#endOf(b) && a < b);
  }

  #endOf(id: string): number {
    return this.#all.get(id)?.endsAt ?? Infinity;
  }
}
