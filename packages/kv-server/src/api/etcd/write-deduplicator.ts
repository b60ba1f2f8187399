import { Session, type IdempotencyKey } from '@seaworthy/client/wire';

/** Maximum number of users with a session. Writes of further users are not deduplicated. */
const MAX_USERS = 256;

/** A write that takes effect once, however often it is retried with its idempotency key. */
export interface IdempotentWrite {
  readonly user: string | null;
  readonly session: Session;
  readonly idempotencyKey: IdempotencyKey;
}

/**
 * Gives idempotency keys to the writes of etcd's clients, whereas native clients create such keys themselves. The
 * server can then retry a write whose outcome is unknown after a leader failure. Each user has a separate session,
 * because the store does not reveal one user's results to another.
 */
export class WriteDeduplicator {
  /** Sessions by user. Null while the session is being opened; writes do not wait for it. */
  readonly #sessions = new Map<string | null, Session | null>();

  /**
   * Begins an idempotent write. Returns null if the user has no session yet. `open` opens a session, and resolves with
   * null if that fails.
   */
  begin(user: string | null, open: () => Promise<number | null>): IdempotentWrite | null {
    const session = this.#sessions.get(user);
    if (session === undefined) this.#open(user, open);
    if (session === undefined || session === null) return null;
    if (!session.exhausted) return { user, session, idempotencyKey: session.begin() };
    this.#sessions.delete(user);
    return null;
  }

  /** Call when the write will not be retried again. */
  finish({ session, idempotencyKey }: IdempotentWrite): void {
    session.finish(idempotencyKey.sequence);
  }

  /** Call when the store reports that the session of the write has expired. */
  lose({ user, session }: IdempotentWrite): void {
    if (this.#sessions.get(user) === session) this.#sessions.delete(user);
  }

  #open(user: string | null, open: () => Promise<number | null>): void {
    if (this.#sessions.size >= MAX_USERS) return;
    this.#sessions.set(user, null);
    void open().then((id) => {
      if (id === null) this.#sessions.delete(user);
      else this.#sessions.set(user, new Session(id));
    });
  }
}
