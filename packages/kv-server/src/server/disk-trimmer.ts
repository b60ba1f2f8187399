import type { Cancel, Clock, NodeEvent } from '@seaworthy/core';
import { within, type OpenStorage } from '@seaworthy/replica/internal';

/** A store counts as shrunk when it has lost half of its size, and also at least this many bytes. */
const MIN_LOST_BYTES = 32 * 1_048_576;
/**
 * How long the store must stay small before it is trimmed. A queue that soon fills again needs its disk space anyway.
 */
const SETTLE_MS = 10_000;
/**
 * The upper limit for that waiting time. The time doubles after each failure, because each attempt may fill the rest of
 * the disk.
 */
const MAX_WAIT_MS = 3_600_000;
/** How long `defragment` waits for the leader. It also works without one. */
const CATCH_UP_MS = 1_000;
/**
 * How long `defragment` then waits for the trim, which continues in the background afterwards. etcdctl gives up
 * after 5 s.
 */
const ANSWER_MS = 3_000;

interface Machine {
  readonly store: { readonly bytesWithOverhead: number; readonly historyBytes: number };
}

interface Node {
  read(): Promise<unknown>;
  trimStorage(): Promise<boolean>;
}

/**
 * Frees the disk space of a store that has shrunk. Ordinary snapshots do not achieve that, because they are taken only
 * after the log has grown, and they keep the previous snapshot and some entries.
 */
export class DiskTrimmer {
  onError: (error: unknown) => void = () => undefined;
  readonly #clock: Clock;
  readonly #machine: Machine;
  readonly #storage: Pick<OpenStorage, 'removeUnused'>;
  readonly #node: () => Node | null;
  /** The largest size since the last trim began. */
  #peakBytes = 0;
  #cancelWait: Cancel | null = null;
  #waitMs = SETTLE_MS;
  #hasEnded = false;

  constructor(
    clock: Clock,
    machine: Machine,
    storage: Pick<OpenStorage, 'removeUnused'>,
    node: () => Node | null,
  ) {
    this.#clock = clock;
    this.#machine = machine;
    this.#storage = storage;
    this.#node = node;
  }

  /**
   * Checks the store's size at every event of the node. At the event `started`, the store has the size of its snapshot.
   * The event `progress` follows each change.
   */
  see({ type }: Pick<NodeEvent, 'type'>): void {
    this.#hasEnded ||= type === 'stopped' || type === 'failed';
    this.#check();
  }

  /** Trims the disk now. Resolves with false if the trim has failed. */
  async defragment(): Promise<boolean> {
    const node = this.#node();
    // A follower may not have applied the compaction that the operator has just made.
    if (node !== null) await within(this.#clock, CATCH_UP_MS, node.read());
    const trimmed = this.#trim();
    return !(await within(this.#clock, ANSWER_MS, trimmed)) || (await trimmed);
  }

  get #bytes(): number {
    const { bytesWithOverhead, historyBytes } = this.#machine.store;
    return bytesWithOverhead + historyBytes;
  }

  #check(): void {
    const bytes = this.#bytes;
    this.#peakBytes = Math.max(this.#peakBytes, bytes);
    if (!this.#hasEnded && this.#peakBytes - bytes >= Math.max(bytes, MIN_LOST_BYTES)) {
      this.#cancelWait ??= this.#clock.schedule(this.#waitMs, () => void this.#trim());
    } else {
      this.#cancelWait?.();
      this.#cancelWait = null;
    }
  }

  async #trim(): Promise<boolean> {
    const peakBytes = this.#peakBytes;
    this.#resetPeak(0);
    const isDone = await this.#removeFiles().catch((error: unknown) => {
      if (!this.#hasEnded) this.onError(error);
      return false;
    });
    this.#waitMs = isDone ? SETTLE_MS : Math.min(MAX_WAIT_MS, 2 * this.#waitMs);
    if (!isDone) this.#resetPeak(Math.max(peakBytes, this.#peakBytes));
    return isDone;
  }

  #resetPeak(bytes: number): void {
    this.#peakBytes = bytes;
    this.#check();
  }

  async #removeFiles(): Promise<boolean> {
    if ((await this.#node()?.trimStorage()) !== true) return false;
    await this.#storage.removeUnused?.();
    return true;
  }
}
