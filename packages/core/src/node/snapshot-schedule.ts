import type { Random } from '../ports/random.ts';
import type { Entry } from '../raft/types.ts';
import type { NodeOptions } from './types.ts';

const DEFAULT_EVERY_ENTRIES = 1_000_000;
const LEAST_BYTES = 64 * 1024 * 1024;
/** The log may grow to this multiple of the size of the snapshot (thesis §5.1.3), as long as that keeps restarts quick. */
const EXPANSION = 8;
const MOST_EXPANDED_BYTES = 128 * 1024 * 1024;
/**
 * Writing a snapshot takes about as long as sending and applying a log whose size is this fraction of the snapshot's
 * size.
 */
const STALE_SHARE = 1 / 3;

/** Decides when another snapshot is worth its cost, based on how much was applied since the newest snapshot. */
export class SnapshotSchedule {
  readonly #everyEntries: number;
  readonly #everyBytes: number | null;
  /** Bytes of the commands that were applied since the newest snapshot. */
  #applied = 0;
  /** The value that `#applied` had when the snapshot in progress began. */
  #appliedBefore = 0;
  /** Bytes of the newest snapshot. */
  #newest: number;
  readonly #random: Random;
  #share: number;

  /** `restoredBytes` is the size of the snapshot that the node started from. */
  constructor(
    {
      snapshotEveryEntries,
      snapshotEveryBytes,
      random,
    }: Pick<NodeOptions<unknown>, 'snapshotEveryEntries' | 'snapshotEveryBytes' | 'random'>,
    restoredBytes = 0,
  ) {
    this.#newest = restoredBytes;
    this.#everyEntries = snapshotEveryEntries ?? DEFAULT_EVERY_ENTRIES;
    this.#everyBytes = snapshotEveryBytes ?? null;
    this.#random = random;
    this.#share = this.#drawShare();
  }

  applied({ data }: Entry): void {
    this.#applied += data.byteLength;
  }

  /** Whether another snapshot is due, given that `entries` entries were applied since the newest snapshot. */
  isDue(entries: number): boolean {
    if (entries <= 0) return false;
    const expanded = Math.min(EXPANSION * this.#newest, MOST_EXPANDED_BYTES);
    // For a very large state, a snapshot is due only after the log has grown by the size of that state.
    const bytes = this.#everyBytes ?? this.#share * Math.max(LEAST_BYTES, expanded, this.#newest);
    return entries >= this.#everyEntries || this.#applied >= bytes;
  }

  /**
   * Whether a new member would catch up sooner from a fresh snapshot than from the existing snapshot and the log after
   * it.
   */
  get isStale(): boolean {
    return this.#appliedBefore + this.#applied >= Math.max(LEAST_BYTES, STALE_SHARE * this.#newest);
  }

  /** Records that a snapshot of the current state has begun. */
  begin(): void {
    this.#appliedBefore = this.#applied;
    this.#applied = 0;
    this.#share = this.#drawShare();
  }

  /** Records that the snapshot in progress was stored. */
  succeeded(): void {
    this.#appliedBefore = 0;
  }

  /** Records that the snapshot in progress has failed. */
  failed(): void {
    this.#applied += this.#appliedBefore;
    this.#appliedBefore = 0;
  }

  /** Passes a snapshot's chunks through, and records their total as the size of the newest snapshot. */
  async *measure(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.byteLength;
      yield chunk;
    }
    this.#newest = bytes;
  }

  /**
   * A random factor between 3/4 and 5/4, so that members that apply the same entries do not all write their snapshots
   * at the same time.
   */
  #drawShare(): number {
    return 0.75 + this.#random.uint32() / 2 ** 33;
  }
}
