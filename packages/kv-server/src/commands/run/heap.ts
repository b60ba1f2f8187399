import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString, type HeapSpaceInfo } from 'node:v8';
import { runInNewContext } from 'node:vm';

import type { Cancel, Clock } from '@seaworthy/core';
import { alignedDelay } from '@seaworthy/replica/internal';

import { LEVELS, MAX_GROWTH_BYTES_PER_MS, type Headroom } from '../../admission/headroom.ts';
import { usedBytes } from '../../util/used-bytes.ts';
import { pacedTrim, trimMalloc } from './malloc-trim.ts';

/**
 * How much V8 may allocate between two full collections, in percent of the heap that survived the last one.
 * Buffers count as allocation but hardly as surviving heap. A server's JavaScript heap is small (about 20
 * MiB) while frames and entries are short-lived buffers, so by default V8 would mark the whole heap several
 * times a second.
 */
const GROWTH_PERCENT = 400;
const MIN_GROWTH_PERCENT = 25;
/** V8's own collections must begin before its heap has taken this share of the remaining memory. */
const GROWTH_SHARE = 1 / 3;

/** The value of V8's flag. It is null until the heap is tuned, because a changed flag invalidates the compile cache. */
let growthPercent: number | null = null;

/** Tunes V8's heap for a process that works mostly with buffers. */
export function tuneHeap(): void {
  setGrowth(GROWTH_PERCENT);
  // Requests that wait for the disk look long-lived. V8 would then allocate later requests directly in the old
  // generation (pretenuring), where they would keep their frames alive.
  setFlagsFromString('--no-allocation-site-pretenuring');
}

function setGrowth(percent: number): void {
  if (percent !== growthPercent) setFlagsFromString(`--heap-growing-percent=${percent}`);
  growthPercent = percent;
}

/**
 * Makes V8 collect by itself before its garbage fills `leftBytes`. Our own checks run between the ticks of the event
 * loop, and one tick can leave hundreds of megabytes of garbage, for example by decoding and refusing large transactions.
 */
function limitGrowth(leftBytes: number): void {
  if (growthPercent === null) return;
  const fitting = (100 * leftBytes * GROWTH_SHARE) / getHeapStatistics().used_heap_size;
  let percent = GROWTH_PERCENT;
  while (percent > fitting && percent > MIN_GROWTH_PERCENT) percent /= 2;
  setGrowth(percent);
}

/**
 * The young generation may double as long as it then takes no more than this share of the memory limit. In a container
 * of that size, V8 would stop at half as much.
 */
const YOUNG_SHARE = 1 / 32;
let youngGrowthFactor = 2;

/**
 * V8 sizes its young generation for the machine or the container, and knows nothing of a lower `--memory-bytes`. The
 * pages stay resident even when they are empty, so the node would refuse clients for which it has room. V8 reads its
 * flag for the maximum size only at startup, which leaves the flag for the growth.
 *
 * This only stops growth, and only once the heap is tuned. A young generation that has grown during recovery keeps its
 * size until the node is idle or short of memory.
 */
function limitYoungGeneration(limitBytes: number): void {
  if (growthPercent === null) return;
  const young = youngSpace();
  // These figures describe one of its two semi-spaces, including the pages that are not resident yet.
  const youngBytes = 2 * ((young?.space_used_size ?? 0) + (young?.space_available_size ?? 0));
  const factor = 2 * youngBytes <= limitBytes * YOUNG_SHARE ? 2 : 1;
  if (factor !== youngGrowthFactor) setFlagsFromString(`--semi-space-growth-factor=${factor}`);
  youngGrowthFactor = factor;
}

const MIB = 1_048_576;
/** The interval at which to call the checks that {@link giveMemoryBack} and {@link shrinkYoungGeneration} return. */
export const CHECK_MS = 2_000;
/** A collection pauses the process for about 30 ms, so it must free at least this much. */
const WORTHWHILE_BYTES = 32 * MIB;
/** The process counts as idle if its memory use changes by less than this between two checks. */
const QUIET_BYTES = 4 * MIB;

/**
 * Returns a check that collects garbage when the process goes idle after a burst. V8 collects only on allocation, so
 * the buffers of finished requests would otherwise stay in memory. `used` should exclude memory that is known to be
 * needed, so that its result rises when the store shrinks. Tests replace `collect`.
 */
export function giveMemoryBack(used = usedBytes, collect = collectGarbage): () => void {
  let [kept, before] = [used(), Infinity];
  return () => {
    const now = used();
    const isQuiet = Math.abs(now - before) < QUIET_BYTES;
    before = now;
    // Buffers are freed some time after a collection.
    kept = Math.min(kept, now);
    if (!isQuiet || now < kept + WORTHWHILE_BYTES) return;
    collect();
    kept = before = used();
  };
}

/**
 * V8 shrinks its young generation only in a collection that follows five seconds in which less than 1 MB a second was
 * allocated.
 */
const IDLE_CHECKS = 4;
const IDLE_ALLOCATION_BYTES = MIB;
const WORTHWHILE_YOUNG_BYTES = 12 * MIB;
/** A collection takes up to 2 ms per MiB of objects, and must stay far below an election timeout. */
const MAX_OBJECT_BYTES = 48 * MIB;

/**
 * The sizes in V8's heap that {@link shrinkYoungGeneration} reads, in bytes. `objects` does not include the store's
 * keys and values.
 */
export interface HeapSizes {
  readonly young: number;
  readonly youngUsed: number;
  readonly objects: number;
}

/**
 * Collects garbage once in each idle period if a burst has enlarged V8's young generation, which would otherwise stay
 * resident. Tests replace `sizes` and `collect`.
 */
export function shrinkYoungGeneration(sizes = heapSizes, collect = releaseMemory): () => void {
  let [before, idleChecks] = [0, 0];
  return () => {
    const { young, youngUsed, objects } = sizes();
    idleChecks = Math.abs(youngUsed - before) < IDLE_ALLOCATION_BYTES ? idleChecks + 1 : 0;
    before = youngUsed;
    if (idleChecks !== IDLE_CHECKS || young < WORTHWHILE_YOUNG_BYTES || objects > MAX_OBJECT_BYTES) return;
    collect();
  };
}

function youngSpace(): HeapSpaceInfo | undefined {
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
}

function heapSizes(): HeapSizes {
  const young = youngSpace();
  const youngUsed = young?.space_used_size ?? 0;
  const objects = getHeapStatistics().used_heap_size - youngUsed;
  return { young: young?.physical_space_size ?? 0, youngUsed, objects };
}

const PRESSURE_CHECK_MS = 20;
/** While the resident memory is below this share of the limit, V8 alone decides when to collect. */
const PRESSURE_SHARE = 0.6;
/**
 * With more free memory than this, infrequent checks are enough, because the process cannot run out of memory between
 * two of them.
 */
const AMPLE_BYTES = 1024 * MIB;
/**
 * Garbage may take this share of the remaining memory. A minimum applies too, because a collection must be worth
 * its pause.
 */
const GARBAGE_SHARE = 1 / 4;
const MIN_GARBAGE_BYTES = 8 * MIB;
/**
 * While memory is short, pages are returned to the kernel whenever the resident memory has grown by this share of the
 * limit.
 */
const RELEASE_SHARE = 1 / 20;
/** The minimum interval between collections that are triggered by refused requests. */
const REFUSING_MS = 1_000;

/**
 * After this long without work or growth, the process checks its memory only as often as it runs its other periodic
 * tasks.
 */
const IDLE_AFTER_MS = 2_000;
const IDLE_CHECK_MS = 500;

/** The heap operations of {@link collectUnderPressure}; tests replace them. */
export interface Heap {
  readonly resident: () => number;
  readonly used: () => number;
  readonly collect: () => void;
  /** Returns to the kernel the pages that V8 keeps after a collection, and that buffers cannot use. */
  readonly release?: () => void;
  /** Returns to the kernel the pages that `malloc` keeps, for example after connections have closed. */
  readonly trim?: () => void;
  /** Keeps the old generation's growth within `leftBytes`, and the young one in proportion to the memory limit. */
  readonly limitGrowth?: (leftBytes: number) => void;
}

export function heapOf(headroom: Headroom): Required<Heap> {
  const release = (): void => {
    if (heapSizes().objects <= MAX_OBJECT_BYTES) releaseMemory();
  };
  return {
    resident: () => headroom.sample.chargedBytes,
    used: usedBytes,
    collect: collectGarbage,
    release,
    trim: trimMalloc,
    limitGrowth: (leftBytes) => {
      limitGrowth(leftBytes);
      limitYoungGeneration(headroom.limitBytes);
    },
  };
}

/**
 * Collects garbage more often as the process nears its memory limit. V8 does not count buffers against a container's
 * limit, so the kernel could OOM-kill a process whose memory is mostly garbage.
 *
 * This also collects while the count of `refusals` is rising. Garbage can cause requests to be refused, and refused
 * requests allocate too little to trigger a collection.
 */
export function collectUnderPressure(
  clock: Clock,
  memory: Pick<Headroom, 'limitBytes'>,
  heap: Heap,
  refusals: () => number = () => 0,
): PressureChecks {
  let last = { at: -Infinity, refusals: 0 };
  let [kept, before, activeAt, released] = [0, 0, 0, 0];
  let isIdle = false;
  const trim = pacedTrim(clock, () => heap.trim?.());
  const check = (): void => {
    const resident = heap.resident();
    const { limitBytes } = memory;
    if (resident > before + MIB) activeAt = clock.monotonicNow();
    before = resident;
    released = Math.min(released, resident);
    isIdle = clock.monotonicNow() > activeAt + IDLE_AFTER_MS;
    const left = limitBytes - resident;
    heap.limitGrowth?.(left);
    const untilPressureMs = (limitBytes * PRESSURE_SHARE - resident) / MAX_GROWTH_BYTES_PER_MS;
    const leastMs =
      isIdle || left > AMPLE_BYTES
        ? alignedDelay(clock, IDLE_CHECK_MS)
        : Math.max(PRESSURE_CHECK_MS, untilPressureMs);
    cancel = clock.schedule(untilPressureMs > CHECK_MS ? alignedDelay(clock, CHECK_MS) : leastMs, check);
    if (untilPressureMs > 0) return;
    // Node.js does not report how much memory `malloc` has free, so the heap is trimmed whenever memory is short.
    if (resident > limitBytes * LEVELS.short.from) trim();
    const used = heap.used();
    // Buffers are freed some time after a collection.
    kept = Math.min(kept, used);
    const isRefusing = refusals() > last.refusals && clock.monotonicNow() >= last.at + REFUSING_MS;
    const mustRelease =
      heap.release !== undefined &&
      resident > Math.max(limitBytes * LEVELS.short.from, released + limitBytes * RELEASE_SHARE);
    if (!isRefusing && !mustRelease && used < kept + Math.max(MIN_GARBAGE_BYTES, left * GARBAGE_SHARE))
      return;
    heap.collect();
    if (mustRelease) {
      heap.release();
      released = resident;
    }
    kept = heap.used();
    last = { at: clock.monotonicNow(), refusals: refusals() };
  };
  let cancel = clock.schedule(PRESSURE_CHECK_MS, check);
  return {
    onWork: () => {
      activeAt = clock.monotonicNow();
      if (!isIdle) return;
      cancel();
      check();
    },
    stop: () => cancel(),
  };
}

export interface PressureChecks {
  /** Call when the log has grown, so that the checks are frequent from the start of a burst. */
  readonly onWork: () => void;
  readonly stop: Cancel;
}

type Collector = (options?: { type: 'minor' }) => void;

let collector: Collector | undefined;

function collectGarbage(): void {
  collector ??= exposeCollector();
  collector();
  // V8 frees buffers in a background thread, which may be delayed on a busy machine. A second, minor collection waits
  // for that thread.
  collector({ type: 'minor' });
}

/**
 * After `gc()`, V8 keeps the freed pages, and only the inspector can ask V8 to return them. An inspector
 * session within the process opens no port. The inspector may be unavailable, because Node.js can be built or started
 * without it.
 */
function releaseMemory(): void {
  import('node:inspector')
    .then(({ Session }) => {
      const session = new Session();
      session.connect();
      session.post('HeapProfiler.collectGarbage', () => setImmediate(() => session.disconnect()));
    })
    .catch(collectGarbage);
}

/** V8 exposes `gc` only to contexts created while this flag is set. */
function exposeCollector(): Collector {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as Collector;
  setFlagsFromString('--no-expose-gc');
  return collect;
}
