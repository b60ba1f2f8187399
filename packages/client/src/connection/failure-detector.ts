/** The maximum number of times that the timeout is doubled for a call that keeps stalling. */
const MAX_DOUBLINGS = 5;
/** TCP needs a few round trips to retransmit a lost packet. */
const ROUND_TRIPS = 3;
/**
 * A link counts as slow if a round trip or a message takes at least this long. Shorter delays do not affect any
 * timeout.
 */
const SLOW_MS = 100;
/**
 * A slow transfer counts as in progress for this long after its last bytes, since the answers queued behind it are
 * still to come.
 */
const TRANSFER_GAP_MS = 2500;
/**
 * A call of at least this size whose answer took at least `BACKLOG_MS` is assumed to have waited in a backlog. Smaller
 * calls cannot saturate a link for long.
 */
const BACKLOG_CALL_BYTES = 512;
const BACKLOG_MS = 1000;

/** Measures a link's speed, and derives from it how long the server may be silent. */
export class FailureDetector {
  readonly #attemptTimeoutMs: number;
  #progressAt: number;
  /** The shortest time that an answer took, the welcome included. */
  #roundTripMs = Infinity;
  /** When the first bytes of an incomplete message were transferred, in either direction. */
  #partialSince: number | undefined;
  #slowTransferAt = -Infinity;

  constructor(attemptTimeoutMs: number, now: number) {
    this.#attemptTimeoutMs = attemptTimeoutMs;
    this.#progressAt = now;
  }

  /** When the link last delivered an answer, or transferred part of a message. */
  get progressAt(): number {
    return this.#progressAt;
  }

  get roundTripMs(): number {
    return this.#roundTripMs;
  }

  /** Records the time of an answer that does not count as progress. */
  noteRoundTrip(tookMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
  }

  /**
   * Records an answer. `bytes` is the combined size of the request and its answer. It is used to detect a backlog: many
   * calls can saturate the link even if each of them is transferred quickly.
   */
  noteAnswer(sentAt: number, now: number, bytes = 0): void {
    if (bytes >= BACKLOG_CALL_BYTES && now - sentAt >= BACKLOG_MS) this.#slowTransferAt = now;
    this.#progressAt = now;
    this.#partialSince = undefined;
    this.noteRoundTrip(now - sentAt);
  }

  notePart(now: number): void {
    this.#progressAt = now;
    if (now - (this.#partialSince ??= now) >= SLOW_MS) this.#slowTransferAt = now;
  }

  /**
   * Whether the link is busy with a message that is large relative to its bandwidth, or with a backlog of smaller
   * messages.
   */
  isTransferring(now: number): boolean {
    return now - this.#slowTransferAt < TRANSFER_GAP_MS;
  }

  /**
   * How long the server may be silent. `stalls` is the number of times that one of the open calls has already given up
   * on this server. Each stall doubles the timeout. A custom socket reports no progress, so with it a
   * long message gets through only because each attempt lasts longer than the last.
   */
  timeoutMs(stalls: number): number {
    const delayMs = this.#roundTripMs < SLOW_MS ? 0 : Math.min(this.#roundTripMs, this.#attemptTimeoutMs);
    return this.#attemptTimeoutMs * 2 ** Math.min(stalls, MAX_DOUBLINGS) + ROUND_TRIPS * delayMs;
  }
}
