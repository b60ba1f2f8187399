import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import type { Cancel, Clock } from '@seaworthy/core';

import { every } from '../../util/every.ts';
import { usedBytes } from '../../util/used-bytes.ts';

/**
 * How much V8 may allocate between two full collections, in percent of what the last one left: memory of buffers counts in
 * the first, and hardly in the second. The heap proper of a server is small (some 20 MiB), while frames and entries are
 * buffers that come and go, so by its own rule V8 would mark the whole heap several times a second.
 */
const GROWTH_PERCENT = 400;

/** Sets V8's heap up for a process that works with buffers. */
export function tuneHeap(): void {
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`);
  // Requests that wait for the disk look long-lived. V8 would make the next ones old at birth, and they would keep their frames.
  setFlagsFromString('--no-allocation-site-pretenuring');
}

const MIB = 1_048_576;
const CHECK_MS = 2_000;
/** A collection keeps the process for some 30 ms, so it must be worth it. */
const WORTHWHILE_BYTES = 32 * MIB;
/** What comes and goes between two looks while there is little to do. */
const QUIET_BYTES = 4 * MIB;

/**
 * Collects garbage once it is quiet after a rush. V8 does so only when more is allocated, so buffers of requests that are long over
 * would keep their memory. `used` and `collect` are given by tests.
 */
export function giveMemoryBack(clock: Clock, used = usedBytes, collect = collectGarbage): Cancel {
  let [kept, before] = [used(), Infinity];
  return every(clock, CHECK_MS, () => {
    const now = used();
    const isQuiet = Math.abs(now - before) < QUIET_BYTES;
    before = now;
    // Buffers are freed some time after a collection.
    kept = Math.min(kept, now);
    if (!isQuiet || now < kept + WORTHWHILE_BYTES) return;
    collect();
    kept = before = used();
  });
}

const PRESSURE_CHECK_MS = 20;
/** With less than this share of the memory resident, V8 decides when to collect. */
const PRESSURE_SHARE = 0.6;
/** With more room than this, the process cannot run out before the next slow look. */
const AMPLE_BYTES = 1024 * MIB;
/** Garbage may take this part of the memory that is left, but a collection must be worth its pause. */
const GARBAGE_SHARE = 1 / 4;
const MIN_GARBAGE_BYTES = 8 * MIB;

/** What {@link collectUnderPressure} measures and does; tests give their own. */
export interface Heap {
  readonly resident: () => number;
  readonly used: () => number;
  readonly collect: () => void;
}

const HEAP: Heap = { resident: () => process.memoryUsage.rss(), used: usedBytes, collect: collectGarbage };

/**
 * Collects garbage the more often the nearer the process is to `limitBytes`. V8 does not count buffers against the limit of a
 * container, and would let the kernel kill a process whose memory is largely garbage.
 */
export function collectUnderPressure(clock: Clock, limitBytes: number, heap: Heap = HEAP): Cancel {
  let kept = 0;
  const check = (): void => {
    const resident = heap.resident();
    const left = limitBytes - resident;
    cancel = clock.schedule(left > AMPLE_BYTES ? CHECK_MS / 4 : PRESSURE_CHECK_MS, check);
    if (resident < limitBytes * PRESSURE_SHARE) return;
    const used = heap.used();
    // Buffers are freed some time after a collection.
    kept = Math.min(kept, used);
    if (used < kept + Math.max(MIN_GARBAGE_BYTES, left * GARBAGE_SHARE)) return;
    heap.collect();
    kept = heap.used();
  };
  let cancel = clock.schedule(PRESSURE_CHECK_MS, check);
  return () => cancel();
}

let collector: (() => void) | undefined;

function collectGarbage(): void {
  collector ??= exposeCollector();
  collector();
}

/** V8 gives its collector to contexts that are made while this flag is set. */
function exposeCollector(): () => void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  return collect;
}
