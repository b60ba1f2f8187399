// The keys of `kv` and `register` are overwritten so often that a lost write is usually gone before anybody reads it. So a
// share of the operations goes to further keys, on which a loss stays visible. A read may repair what it looks for, so
// every second one of these keys is left to the final reads.
import type { GeneratorContext, OperationSource } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import type { SingleKeyWorkloadName } from '../workload.ts';

const SHARE = 0.2;
/** The share of those operations that are reads. They find a loss earlier than the final reads would. */
const READ_SHARE = 0.4;
/** Half of the reads go to this many of the most recent keys. */
const RECENT_KEYS = 20;
const APPENDS_PER_KEY = 20;
/**
 * Once this many registers may be read, one that has just been read is written again instead of a new one, so that
 * the number of final reads stops growing. As many registers again are left to the final reads.
 */
const MAX_REGISTERS = 150;
/** The share of all operations of `kv` that go to the ring of deleted keys. */
const RING_SHARE = 0.1;
const RING_READ_SHARE = 0.7;
const RING_KEYS = 40;

interface Writer {
  /** `fresh` gives a key that was never used. `used` lists the keys that may be read. */
  next(fresh: () => string, used: readonly string[], context: GeneratorContext): Operation;
  observe(operation: CompletedOperation): void;
}

/**
 * Each key only grows. It is retired after an append of unknown outcome, since each such append multiplies the states
 * to search.
 */
function appender(): Writer {
  let [key, left] = ['', 0];
  const pending = new Set<number>();
  return {
    next(fresh, _, { process, unique }) {
      if (left === 0 || pending.size > 1) {
        [key, left] = [fresh(), APPENDS_PER_KEY];
        pending.clear();
      }
      left--;
      pending.add(process);
      return { f: 'append', key, value: `+e${unique().toString(36)}` };
    },
    observe({ process, type }) {
      if (pending.delete(process) && type === 'info') left = 0;
    },
  };
}

/** Each register is written once, and is not written again until a read has checked it. */
function onceWriter(): Writer {
  const checking = new Set<number>();
  const checked: Operation[] = [];
  let oldest = 0;
  return {
    next(fresh, used, { process }) {
      if (used.length < MAX_REGISTERS) return { f: 'write', key: fresh(), value: 1 };
      const write = checked.pop();
      if (write !== undefined) return write;
      checking.add(process);
      return { f: 'read', key: used[oldest++ % used.length] as string };
    },
    observe({ process, type, key, result }) {
      if (checking.delete(process) && type === 'ok')
        checked.push({ f: 'write', key, value: result === 1 ? 2 : 1 });
    },
  };
}

/**
 * Puts the keys of a ring one after another, and deletes each key again half a ring later. If a node has missed a
 * delete, or a snapshot does not undo the put, every read sees the key until the ring reaches it again.
 */
function deleter(prefix: string): (context: GeneratorContext) => Operation {
  let turns = 0;
  const keyOf = (turn: number): string => `${prefix}.${turn % RING_KEYS}`;
  return ({ random, unique }) => {
    const deleted = Math.floor(turns / 2) + RING_KEYS / 2;
    if (random.chance(RING_READ_SHARE))
      return { f: 'get', key: keyOf(deleted - random.below(RING_KEYS / 2)) };
    return turns++ % 2 === 0
      ? { f: 'put', key: keyOf(deleted + RING_KEYS / 2), value: `d${unique().toString(36)}` }
      : { f: 'delete', key: keyOf(deleted) };
  };
}

/**
 * Adds keys to `source` on which a lost write stays visible. The new keys are named like the keys of slot number `slot`
 * and the slots after it, so `source` must not use those slots.
 */
export function keepEvidence(
  source: OperationSource,
  name: SingleKeyWorkloadName,
  slot: number,
): OperationSource {
  const [prefix, read, writer] = name === 'kv' ? ['k', 'get', appender()] : ['r', 'read', onceWriter()];
  const used: string[] = [];
  let count = 0;
  const fresh = (): string => {
    const key = `${prefix}${slot}.${count}`;
    if (count++ % 2 === 0) used.push(key);
    return key;
  };
  const ring = name === 'kv' ? deleter(`${prefix}${slot + 1}`) : undefined;
  return {
    next(context) {
      const { random } = context;
      if (ring !== undefined && random.chance(RING_SHARE)) return ring(context);
      if (!random.chance(SHARE)) return source.next(context);
      if (used.length === 0 || !random.chance(READ_SHARE)) return writer.next(fresh, used, context);
      const among = random.chance(0.5) ? Math.min(RECENT_KEYS, used.length) : used.length;
      return { f: read, key: used.at(-1 - random.below(among)) as string };
    },
    observe(operation) {
      writer.observe(operation);
      source.observe?.(operation);
    },
  };
}
