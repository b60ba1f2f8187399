import type { InFlight } from './in-flight.ts';

/** A write is stuck if the server has had it for this long without a reply. */
const STUCK_MS = 1_000;

/**
 * Detects whether the writes of a link are waiting for the cluster rather than for a slow transfer. Requests arrive in
 * the order in which they were sent, and the reply to a write waits only for bytes that were queued before it. So any
 * reply shows that the server has received all earlier writes. If a call that was sent well after that reply is
 * answered too, then the server has not answered those of the earlier writes that are still open.
 */
export class StuckWrites {
  readonly #inFlight: InFlight;
  /**
   * By the time `repliedAt`, when the client got a reply, the server had received all calls that were sent before
   * `sentAt`.
   */
  #received = { sentAt: -Infinity, repliedAt: -Infinity };
  /** Unanswered writes that were sent before this time are stuck. */
  #stuckBefore = -Infinity;
  /**
   * The cached value of `exist`; undefined if it must be recomputed. It is cached because thousands of calls may expire
   * in a row.
   */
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
