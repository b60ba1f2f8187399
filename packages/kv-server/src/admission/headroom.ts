import type { Clock } from '@seaworthy/core';

import { PROCESS_GAUGES, type MemoryGauges } from '../util/memory-gauges.ts';

/**
 * What a node does at each level of memory use. Each share is a fraction of the usable memory.
 *
 * - `from`: the fraction of the memory limit at which the level begins.
 * - `unsentShare`: the limit on the bytes that wait to be sent to clients.
 * - `ampleShare`: the limit on unsent bytes does not apply while less than this is in use outside the store.
 * - `activeShare`: while no more than this is in use, clients that are reading may slightly exceed the limit on unsent
 *   bytes.
 * - `answersShare`: long answers are refused while more than this is in use outside the store. A store that fills the
 *   memory by itself can thus still be read.
 * - `watchShare`: the memory for compacted changes that watches have yet to read.
 * - `isCritical`: writes enter the log one batch at a time. Answers and backups that keep old values alive are aborted.
 */
// prettier-ignore
export const LEVELS = {
  normal:    { from: 0,    unsentShare: 1 / 8,  ampleShare: 2 / 5, activeShare: 3 / 5, answersShare: Infinity, watchShare: 1 / 4,  isCritical: false },
  short:     { from: 0.75, unsentShare: 1 / 32, ampleShare: 1 / 4, activeShare: 2 / 5, answersShare: 1 / 2,    watchShare: 1 / 16, isCritical: false },
  exhausted: { from: 0.9,  unsentShare: 1 / 32, ampleShare: 0,     activeShare: 1 / 4, answersShare: 1 / 4,    watchShare: 0,      isCritical: true },
} as const;

interface MemorySample {
  readonly level: (typeof LEVELS)[keyof typeof LEVELS];
  /** The memory that counts against the limit, and how much of it is the kernel's socket buffers. */
  readonly chargedBytes: number;
  readonly socketBytes: number;
  /** The bytes left until the level `exhausted` begins. */
  readonly leftBytes: number;
}

/** The memory that a process needs besides its objects and buffers: code, stacks and the young generation. */
const UNCOUNTED_BYTES = 64 * 1_048_576;
/**
 * The assumed maximum growth of memory use. A sample costs as much as several writes, so it is reused until memory
 * could have become short at this rate.
 */
export const MAX_GROWTH_BYTES_PER_MS: number = 2 * 1_048_576;
const MIN_SAMPLE_MS = 10;
const MAX_SAMPLE_MS = 1_000;
const LIMIT_MS = 500;

/** Samples a node's memory use, and derives the level on which admission control bases its decisions. */
export class Headroom {
  /**
   * A hook that may update `limitBytes`. It is called when `sample` is read, at most twice a second, so no timer is
   * needed to follow a changing limit.
   */
  refreshLimit: () => void = () => undefined;
  readonly #clock: Pick<Clock, 'monotonicNow'>;
  readonly #gauges: MemoryGauges;
  #limitBytes: number;
  #latest: MemorySample = { level: LEVELS.normal, chargedBytes: 0, socketBytes: 0, leftBytes: Infinity };
  #expiresAt = -Infinity;
  #limitExpiresAt = -Infinity;

  /** Without a limit, the level is always normal. */
  constructor(clock: Pick<Clock, 'monotonicNow'>, limitBytes = Infinity, gauges = PROCESS_GAUGES) {
    this.#clock = clock;
    this.#limitBytes = limitBytes;
    this.#gauges = gauges;
  }

  get limitBytes(): number {
    return this.#limitBytes;
  }

  set limitBytes(bytes: number) {
    this.#limitBytes = bytes;
    this.#expiresAt = -Infinity;
  }

  /** The memory for objects and buffers. */
  get usableBytes(): number {
    return Math.max(this.#limitBytes / 4, (this.#limitBytes - UNCOUNTED_BYTES) * LEVELS.exhausted.from);
  }

  get sample(): MemorySample {
    if (this.#limitBytes === Infinity) return this.#latest;
    const now = this.#clock.monotonicNow();
    if (now >= this.#limitExpiresAt) {
      this.#limitExpiresAt = now + LIMIT_MS;
      this.refreshLimit();
    }
    if (now < this.#expiresAt) return this.#latest;
    const limit = this.#limitBytes;
    const { residentBytes, limitBytes, freeBytes, socketBytes, heapShare } = this.#gauges.read();
    // The operator may have configured a higher limit than the cgroups allow.
    const chargedBytes = Math.max(residentBytes, limit - freeBytes * Math.max(1, limit / limitBytes));
    const share = Math.max(chargedBytes / limit, heapShare);
    const level = Object.values(LEVELS).findLast(({ from }) => share >= from) ?? LEVELS.normal;
    const untilShortMs = ((LEVELS.short.from - share) * limit) / MAX_GROWTH_BYTES_PER_MS;
    this.#expiresAt =
      this.#clock.monotonicNow() + Math.min(MAX_SAMPLE_MS, Math.max(MIN_SAMPLE_MS, untilShortMs));
    const leftBytes = (LEVELS.exhausted.from - share) * limit;
    return (this.#latest = { level, chargedBytes, socketBytes, leftBytes });
  }

  /**
   * The memory in use by objects and buffers. It is capped by the charged memory, because pages that were returned to
   * the kernel would otherwise count until the next garbage collection.
   */
  get usedBytes(): number {
    return Math.min(this.#gauges.used(), this.sample.chargedBytes - UNCOUNTED_BYTES);
  }
}
