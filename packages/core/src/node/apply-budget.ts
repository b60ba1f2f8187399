/**
 * The size of a batch whose cost is unknown, and the maximum size of any batch. The maximum is needed because the next
 * commands may be slower than the commands that were measured.
 */
const FIRST_ENTRIES = 8;
const MOST_ENTRIES = 128;
/** The largest factor by which a batch may exceed the one that was just measured. */
const GROWTH = 4;

/**
 * Limits the time spent on applying entries. A call of `apply` cannot be interrupted, so the size of each batch is
 * derived from the duration of the previous batch, like the window in TCP's slow start.
 */
export class ApplyBudget {
  readonly #sliceMs: number;
  #entries = FIRST_ENTRIES;
  /** The time spent on applying since the event loop was last known to run. */
  #spentMs = 0;
  #turnEntries = 0;
  /** When the turn began or its last batch ended. */
  #at = 0;

  constructor(sliceMs: number) {
    this.#sliceMs = sliceMs;
  }

  /** The maximum number of entries in the next batch. */
  get entries(): number {
    return this.#entries;
  }

  /** Whether timers and messages must come before the next batch. */
  get isSpent(): boolean {
    return this.#spentMs >= this.#sliceMs;
  }

  /** Resets the budget after the event loop has run. */
  renew(): void {
    this.#spentMs = 0;
  }

  beginTurn(now: number): void {
    if (now - this.#at > this.#sliceMs) this.#entries = Math.min(this.#entries, FIRST_ENTRIES);
    this.#turnEntries = 0;
    this.#at = now;
  }

  /** Records that a batch with this number of `entries` has ended `now`. */
  record(entries: number, now: number): void {
    const tookMs = now - this.#at;
    this.#at = now;
    this.#spentMs += tookMs;
    this.#turnEntries += entries;
    // Rounded up, so that batches still grow if most of the time is a fixed cost per call, such as a commit to disk.
    const fitting = tookMs > 0 ? Math.ceil((entries * this.#sliceMs) / tookMs) : MOST_ENTRIES;
    this.#entries = Math.min(fitting, MOST_ENTRIES, Math.max(FIRST_ENTRIES, GROWTH * this.#turnEntries));
  }
}
