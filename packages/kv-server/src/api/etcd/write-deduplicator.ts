import { Session, type IdempotencyKey } from '@seaworthy/client/wire';

/** Users who have a session at a time; writes of others have no marks. */
const MAX_USERS = 256;

/** A write that may be sent again with the same mark: it is done once. */
export interface IdempotentWrite {
  readonly idempotencyKey: IdempotencyKey;
  /** It will not be sent again. */
  readonly finish: () => void;
  /** The store does not know the session any more. */
  readonly lose: () => void;
}

/**
 * Makes writes those of a session, as native clients do themselves: so they can be sent again when a leader has died and nobody knows
 * whether they were done. Each user has a session, as the store tells nobody what others were answered.
 */
export class WriteDeduplicator {
  /** Null: it is being opened, and writes do not wait for it. */
  readonly #sessions = new Map<string | null, Session | null>();

  /** Null: there is no session yet. `open` begins one, and resolves with null where that failed. */
  begin(user: string | null, open: () => Promise<number | null>): IdempotentWrite | null {
    const session = this.#sessions.get(user);
    if (session === undefined) this.#open(user, open);
    if (session === undefined || session === null) return null;
    const lose = (): void => {
      if (this.#sessions.get(user) === session) this.#sessions.delete(user);
    };
    if (session.exhausted) {
      lose();
      return null;
    }
    const idempotencyKey = session.begin();
    return { idempotencyKey, finish: () => session.finish(idempotencyKey.sequence), lose };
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
