import type { Clock } from '@seaworthy/core';

import type { Http2Stream } from './stream.ts';

/** Up to this many bytes in stalled streams do not apply backpressure to the connection's other requests. */
export const MAX_BYTES: number = 16 * 1_048_576;
/**
 * One stream counts as at most this many bytes, because a watch receives a whole revision, of any size, in one message.
 */
const MAX_BYTES_EACH = 4 * 1_048_576;
/** A stream counts as unread if it is still stalled this long after its data has reached the client. */
export const UNREAD_MS = 2_000;
const UNREAD = 'it was not read while other answers waited';

/**
 * The streams of a connection that are blocked by their own flow control window. A proxy shares one connection among
 * its clients, so the unread answers of one client must not delay the other clients.
 */
export class StalledStreams {
  readonly #clock: Clock;
  /** When the client last accepted data on each stream, oldest first. */
  readonly #since = new Map<Http2Stream, number>();
  /** The streams on which the client has accepted more data than the initial window. */
  readonly #read = new WeakSet<Http2Stream>();
  #bytes = 0;
  #countedBytes = 0;
  #lastResetAt = -Infinity;
  readonly #requestReceipt: () => void;
  #receipt: { readonly requestedAt: number; arrivedAt: number } | null = null;
  /** Streams that have been stalled since this time or earlier count as unread. */
  #unreadSince = -Infinity;

  /**
   * After each call of `requestReceipt`, {@link onReceipt} is called once the client has received everything sent
   * before that call.
   */
  constructor(clock: Clock, requestReceipt: () => void) {
    this.#clock = clock;
    this.#requestReceipt = requestReceipt;
  }

  get awaitsReceipt(): boolean {
    return this.#receipt?.arrivedAt === Infinity;
  }

  onReceipt(): void {
    if (this.#receipt?.arrivedAt === Infinity) this.#receipt.arrivedAt = this.#clock.monotonicNow();
  }

  /** The stalled bytes beyond the limit. */
  get excessBytes(): number {
    return Math.max(0, this.#countedBytes - MAX_BYTES);
  }

  /** The stalled bytes that other requests do not wait for. */
  get exemptBytes(): number {
    return this.#bytes - this.excessBytes;
  }

  /**
   * The stalled bytes that do not stop the receive window from being replenished. No cap per stream applies here,
   * because further requests on a stream make that stream send even more.
   */
  get toleratedBytes(): number {
    return Math.min(this.#bytes, MAX_BYTES);
  }

  update(stream: Http2Stream, bytes: number): void {
    const before = stream.stalledBytes;
    if (bytes === before) return;
    stream.stalledBytes = bytes;
    this.#bytes += bytes - before;
    this.#countedBytes += Math.min(bytes, MAX_BYTES_EACH) - Math.min(before, MAX_BYTES_EACH);
    if (bytes < before) {
      this.#since.delete(stream);
      this.#read.add(stream);
    }
    if (bytes > 0 && !this.#since.has(stream)) this.#since.set(stream, this.#clock.monotonicNow());
  }

  /** Resets unread streams, oldest first, as long as `isNeeded` returns true. */
  resetUnread(isNeeded: (stream: Http2Stream) => boolean): void {
    for (const [stream, since] of this.#since)
      if (isNeeded(stream) && this.#isUnread(since)) stream.drop(UNREAD);
  }

  /**
   * Resets the unread streams that exceed the limit. Thousands more may be queued, so for a while afterwards,
   * streams that were never read are reset without the usual wait.
   */
  resetExcess(): void {
    for (const [stream, since] of this.#since) {
      if (this.#countedBytes <= MAX_BYTES) return;
      const now = this.#clock.monotonicNow();
      if (this.#isUnread(since)) this.#lastResetAt = now;
      else if (now - this.#lastResetAt > UNREAD_MS) return;
      else if (this.#read.has(stream)) continue;
      stream.drop(UNREAD);
    }
  }

  /**
   * Whether a stream that has been stalled since `since` counts as unread. The client must first confirm that the data
   * has arrived, because on a slow link a stream's window is also closed while its data is in transit.
   */
  #isUnread(since: number): boolean {
    const now = this.#clock.monotonicNow();
    if (this.#receipt !== null && now - this.#receipt.arrivedAt >= UNREAD_MS)
      [this.#unreadSince, this.#receipt] = [this.#receipt.requestedAt, null];
    if (since <= this.#unreadSince) return true;
    if (this.#receipt === null) {
      this.#receipt = { requestedAt: now, arrivedAt: Infinity };
      this.#requestReceipt();
    }
    return false;
  }
}
