/** A call that has stalled doubles the timeout at most this often. */
const MAX_DOUBLINGS = 5;
/** TCP needs a few round trips to repair a loss. */
const ROUND_TRIPS = 3;
/** A round trip or a message that takes this long marks a slow link. Shorter ones change no timeout. */
const SLOW_MS = 100;
/**
 * A slow transfer counts as in progress for this long after its last bytes, since the answers queued behind it are
 * still to come.
 */
const TRANSFER_GAP_MS = 2500;
/** A call of this size whose answer took this long has waited in a backlog. Smaller calls cannot fill a link for long. */
const BACKLOG_CALL_BYTES = 512;
const BACKLOG_MS = 1000;

/** Measures a link's speed, and derives from it how long the server may be silent. */
export class FailureDetector {
  readonly #attemptTimeoutMs: number;
  #progressAt: number;
  /** The shortest time that an answer took, the welcome included. */
  #roundTripMs = Infinity;
  /** When the first bytes of an incomplete message moved, in either direction. */
  #partialSince: number | undefined;
  #slowTransferAt = -Infinity;

  constructor(attemptTimeoutMs: number, now: number) {
    this.#attemptTimeoutMs = attemptTimeoutMs;
    this.#progressAt = now;
  }

  /** When the link last answered, or moved a part of a message. */
  get progressAt(): number {
    return this.#progressAt;
  }

  /**
   * `bytes` is the size of the request and its answer. Many calls can fill the link although each of them crosses it
   * quickly.
   */
  noteAnswer(sentAt: number, now: number, bytes = 0): void {
    if (bytes >= BACKLOG_CALL_BYTES && now - sentAt >= BACKLOG_MS) this.#slowTransferAt = now;
    this.#progressAt = now;
    this.#partialSince = undefined;
    this.#roundTripMs = Math.min(this.#roundTripMs, now - sentAt);
  }

  notePart(now: number): void {
    this.#progressAt = now;
    if (now - (this.#partialSince ??= now) >= SLOW_MS) this.#slowTransferAt = now;
  }

  /** Whether the link is busy with a message that is long for its bandwidth, or with a backlog of shorter ones. */
  isTransferring(now: number): boolean {
    return now - this.#slowTransferAt < TRANSFER_GAP_MS;
  }

  /**
   * `stalls` is how often this server was abandoned during one of the open calls. Older servers and custom sockets
   * report no progress, so a long message gets through to them only because each attempt lasts longer.
   */
  timeoutMs(stalls: number): number {
    const delayMs = this.#roundTripMs < SLOW_MS ? 0 : Math.min(this.#roundTripMs, this.#attemptTimeoutMs);
    return this.#attemptTimeoutMs * 2 ** Math.min(stalls, MAX_DOUBLINGS) + ROUND_TRIPS * delayMs;
  }
}
