import type { Random } from '../ports/random.ts';
import type { Entry } from '../raft/types.ts';
import type { NodeOptions } from './types.ts';

const DEFAULT_EVERY_ENTRIES = 1_000_000;
const LEAST_BYTES = 64 * 1024 * 1024;
/** The log may grow to this multiple of the size of the snapshot (thesis §5.1.3), as long as that keeps restarts quick. */
const EXPANSION = 8;
const MOST_EXPANDED_BYTES = 128 * 1024 * 1024;
/** Writing a snapshot takes about as long as sending and applying a log of this share of its size. */
const STALE_SHARE = 1 / 3;

/** Decides when another snapshot is worth its cost: by what was applied since the newest one. */
export class SnapshotSchedule {
  readonly #everyEntries: number;
  readonly #everyBytes: number | null;
  /** Bytes of the commands that were applied since the newest snapshot. */
  #applied = 0;
  /** The same, as it was before the snapshot that is being made. */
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

  /** Whether to make another, `entries` having been applied since the newest one. */
  isDue(entries: number): boolean {
    if (entries <= 0) return false;
    const expanded = Math.min(EXPANSION * this.#newest, MOST_EXPANDED_BYTES);
    // A state that has grown large is written as seldom as its size is added to the log.
    const bytes = this.#everyBytes ?? this.#share * Math.max(LEAST_BYTES, expanded, this.#newest);
    return entries >= this.#everyEntries || this.#applied >= bytes;
  }

  /** Whether a new member catches up sooner from another snapshot than from the newest one and the log after it. */
  get isStale(): boolean {
    return this.#appliedBefore + this.#applied >= Math.max(LEAST_BYTES, STALE_SHARE * this.#newest);
  }

  /** The state as it is now becomes a snapshot. */
  begin(): void {
    this.#appliedBefore = this.#applied;
    this.#applied = 0;
    this.#share = this.#drawShare();
  }

  /** The snapshot that was begun last is the newest. */
  succeeded(): void {
    this.#appliedBefore = 0;
  }

  /** Nothing came of the snapshot that was begun last. */
  failed(): void {
    this.#applied += this.#appliedBefore;
    this.#appliedBefore = 0;
  }

  /** Passes the bytes of a snapshot on that becomes the newest. */
  async *measure(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.byteLength;
      yield chunk;
    }
    this.#newest = bytes;
  }

  /** From 3/4 to 5/4: members that apply the same bytes do not all write at the same time. */
  #drawShare(): number {
    return 0.75 + this.#random.uint32() / 2 ** 33;
  }
}
