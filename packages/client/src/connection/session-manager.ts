import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import { backoffDelay, type Backoff } from '../system/backoff.ts';
import type { Cancel, ClientPorts } from '../system/ports.ts';
import { encodeCommand, Session, type Answer } from '../wire/index.ts';
import type { Call } from './call.ts';

export interface SessionManagerOptions {
  readonly ports: ClientPorts;
  readonly backoff: Backoff;
  /** Makes one attempt to open a session; rejects with a {@link SeaworthyError}. */
  readonly open: () => Promise<Answer>;
  /** Sends a call that has joined the session. */
  readonly submit: (call: Call) => void;
}

/**
 * Client sessions, which keep a retried write from being applied twice (thesis §6.3). Opens a
 * session for the first write, gives every write a sequence number, and replaces an expired
 * session.
 */
export class SessionManager {
  readonly #options: SessionManagerOptions;
  /** Writes that wait for a session, oldest first; some may have been settled meanwhile. */
  #waiting: Call[] = [];
  #session: Session | undefined;
  #opening = false;
  #retry: Cancel | undefined;
  /**
   * The number of sessions that have expired in a row. A session that has completed a write starts the count again at
   * 1. The count determines the backoff.
   */
  #expiredInARow = 0;
  #closed = false;

  constructor(options: SessionManagerOptions) {
    this.#options = options;
  }

  submit(call: Call): void {
    if (this.#session?.exhausted === true) {
      this.#session = undefined;
      this.#expiredInARow = 0;
    }
    if (this.#session === undefined) {
      this.#waiting.push(call);
      this.#open();
    } else {
      this.#join(call, this.#session);
    }
  }

  /** Handles a call that had no effect because the server does not know its session. */
  expired(call: Call): void {
    const session = this.#session;
    if (session !== undefined && session.id === call.idempotencyKey?.session) {
      this.#session = undefined;
      this.#expiredInARow = session.used ? 1 : this.#expiredInARow + 1;
    }
    this.submit(call);
  }

  /**
   * Drops the session after a cluster switch, because its id may belong to another client in the new cluster. Returns
   * the calls that wait for a session.
   */
  forget(): readonly Call[] {
    this.#session = undefined;
    this.#expiredInARow = 0;
    return [...this.#waiting];
  }

  /** Stops managing sessions; returns the `close-session` command if a session is open. */
  close(): Uint8Array | undefined {
    this.#closed = true;
    this.#retry?.();
    const session = this.#session;
    this.#session = undefined;
    if (session === undefined || session.exhausted) return undefined;
    return encodeCommand({ op: 'close-session' }, session.begin());
  }

  #join(call: Call, session: Session): void {
    call.join(session);
    this.#options.submit(call);
  }

  #open(): void {
    if (this.#opening || this.#retry !== undefined || this.#closed) return;
    const { backoff, ports } = this.#options;
    if (this.#expiredInARow < 2) {
      void this.#openNow();
      return;
    }
    this.#retry = ports.clock.schedule(backoffDelay(backoff, this.#expiredInARow - 2, ports.random), () => {
      this.#retry = undefined;
      void this.#openNow();
    });
  }

  async #openNow(): Promise<void> {
    if (!this.#isWanted()) return;
    this.#opening = true;
    try {
      const answer = await this.#options.open();
      this.#opening = false;
      if (!this.#closed) this.#opened(new Session(answer.session));
    } catch (error) {
      this.#opening = false;
      this.#failed(error);
    }
  }

  #opened(session: Session): void {
    this.#session = session;
    const calls = this.#waiting;
    this.#waiting = [];
    for (const call of calls) if (!call.settled) this.#join(call, session);
  }

  /** Waiting writes have their own deadlines, so only a permanent error fails them. */
  #failed(error: unknown): void {
    if (this.#closed) return;
    if (isSeaworthyError(error) && error.retryable) {
      if (this.#isWanted()) this.#open();
      return;
    }
    const code = isSeaworthyError(error) ? error.code : 'internal';
    const calls = this.#waiting;
    this.#waiting = [];
    for (const call of calls)
      call.fail(new SeaworthyError(code, 'no session could be opened', { cause: error }));
  }

  #isWanted(): boolean {
    this.#waiting = this.#waiting.filter((call) => !call.settled);
    return this.#waiting.length > 0;
  }
}
