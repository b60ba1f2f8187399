import { isWait, type OperationSource } from '../../generators/generator.ts';

/** A write has stalled after `leastMs`, if that is also `factor` times what writes usually take. */
const STALL = { leastMs: 300, factor: 5 };
/** How many of the latest stalled keys are watched, and the share of all operations that reads them. */
const WATCHED = { keys: 8, share: 0.12 };

/**
 * Stops writing to a key once a fault has stalled a write to it, and reads it instead. That write is the likeliest to be lost
 * although acknowledged, or applied although refused, twice, or on one node only. The next write to its key would erase the evidence.
 */
export function keepStalledKeys(
  source: OperationSource,
  retire: (key: string) => void,
  read: string,
): OperationSource {
  /** By process. */
  const pending = new Map<number, { readonly key: string; readonly sinceMs: number }>();
  const watched: string[] = [];
  let usualMs = 0;
  return {
    next(context) {
      const { process, faults, random, timeMs } = context;
      pending.delete(process);
      const stallMs = Math.max(STALL.leastMs, STALL.factor * usualMs);
      for (const [other, { key, sinceMs }] of pending) {
        if (faults === undefined || faults.begun === faults.ended || timeMs - sinceMs < stallMs) continue;
        pending.delete(other);
        retire(key);
        if (!watched.includes(key) && watched.push(key) > WATCHED.keys) watched.shift();
      }
      if (watched.length > 0 && random.chance(WATCHED.share)) return { f: read, key: random.pick(watched) };
      const next = source.next(context);
      if (next !== null && !isWait(next) && next.f !== read)
        pending.set(process, { key: next.key ?? '', sinceMs: timeMs });
      return next;
    },
    observe(operation) {
      const { process, f, type, time, endTime } = operation;
      pending.delete(process);
      if (type === 'ok' && f !== read) usualMs += ((endTime - time) / 1e6 - usualMs) / 20;
      source.observe?.(operation);
    },
  };
}
