import type { Outages } from './outages.ts';

/**
 * Compares a lock's queue in the store with what the lock's clients believe. Each attempt to acquire the lock is called
 * a wait, and has a unique name.
 */
export class OrphanCheck {
  readonly #boundMs: number;
  readonly #outages: Pick<Outages, 'overlap'>;
  /** A wait that is missing here has failed, or has released the lock. */
  readonly #open = new Map<string, 'waits' | 'holds'>();
  /** When each current disagreement was first seen. */
  #seenAt = new Map<string, number>();

  /** `boundMs`: how long a connected client may disagree with the store. */
  constructor(boundMs: number, outages: Pick<Outages, 'overlap'>) {
    this.#boundMs = boundMs;
    this.#outages = outages;
  }

  note(wait: string, state: 'waits' | 'holds' | 'ended'): void {
    if (state === 'ended') this.#open.delete(wait);
    else this.#open.set(wait, state);
  }

  /**
   * `queue` lists the waits in the store, starting with the holder. Returns a description of a disagreement that has
   * lasted too long, or null.
   */
  observe(queue: readonly string[], nowMs: number): string | null {
    const found = queue.flatMap((wait, position) => {
      const state = this.#open.get(wait);
      if (state === undefined) return `${wait} has ended, but still has its key`;
      return position === 0 && state === 'waits' ? `${wait} has the lock, but still waits for it` : [];
    });
    this.#seenAt = new Map(found.map((each) => [each, this.#seenAt.get(each) ?? nowMs]));
    const sinceMs = nowMs - this.#boundMs;
    if (this.#outages.overlap(sinceMs, nowMs)) return null;
    for (const [disagreement, atMs] of this.#seenAt)
      if (atMs <= sinceMs) return `${disagreement} after ${this.#boundMs} ms on a working link`;
    return null;
  }
}
