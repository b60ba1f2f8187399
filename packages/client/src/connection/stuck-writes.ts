import type { InFlight } from './in-flight.ts';

/** A write is stuck if the server has had it for this long without a reply. */
const STUCK_MS = 1_000;

/**
 * Tells whether the writes of a link wait for the cluster, and not for a slow transfer. Requests arrive in the order in
 * which they were sent, and a write's reply waits only for bytes that were queued before it. So one reply shows that the
 * server has received the earlier writes, and the reply to a call that was sent well after that shows that it still owes
 * their answers.
 */
export class StuckWrites {
  readonly #inFlight: InFlight;
  /** The server had received the calls sent before `sentAt` when the client got a reply at `repliedAt`. */
  #received = { sentAt: -Infinity, repliedAt: -Infinity };
  /** The calls sent before this time are stuck if they are unanswered writes. */
  #stuckBefore = -Infinity;
  /** Undefined if it must be looked up. Thousands of calls may expire in a row. */
  #exist: boolean | undefined;

  constructor(inFlight: InFlight) {
    this.#inFlight = inFlight;
  }

  get exist(): boolean {
    return (this.#exist ??= this.#inFlight.hasSentBefore(this.#stuckBefore, (call) => call.isLogged));
  }

  /** Notes a reply to a call that was sent at `sentAt`. */
  noteReply(sentAt: number, now: number): void {
    this.#exist = undefined;
    if (sentAt < this.#received.repliedAt + STUCK_MS) return;
    this.#stuckBefore = this.#received.sentAt;
    this.#received = { sentAt, repliedAt: now };
  }
}
