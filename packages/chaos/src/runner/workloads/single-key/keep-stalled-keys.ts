import { isWait, type OperationSource } from '../../generators/generator.ts';

/**
 * A write counts as stalled once it has taken at least `leastMs`, and also at least `factor` times as long as writes
 * usually take.
 */
const STALL = { leastMs: 300, factor: 5 };
/** How many of the latest stalled keys are watched, and the share of all operations that reads them. */
const WATCHED = { keys: 8, share: 0.12 };

/**
 * Stops writing to a key once a fault has stalled a write to it, and reads the key instead. A stalled write is the most
 * likely to go wrong. It may be lost although it was acknowledged, applied although it was refused, applied twice, or
 * applied on only one node. The next write to the same key would erase the evidence.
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
