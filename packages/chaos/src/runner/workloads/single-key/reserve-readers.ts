import { isWait, type OperationSource } from '../../generators/generator.ts';

/**
 * Keeps a third of the processes reading while a fault stalls the writes of the others. Otherwise all processes would
 * soon be waiting for a leader that is cut off, and nobody would see that leader's dirty and stale reads. The same is
 * done among the processes of each node, since a follower may be cut off too. The readers choose between two kinds of
 * keys. A read of a key with a pending write may be dirty, and a read of the most recently written key may be stale.
 * `read` is the name of the source's reading function.
 */
export function reserveReaders(source: OperationSource, processes: number, read: string): OperationSource {
  /** By process: the key of its pending write. */
  const pending = new Map<number, string>();
  const nodes = new Map<number, string>();
  let lastWritten: string | undefined;
  const isNeeded = (process: number): boolean => {
    const peers = [...nodes.keys()].filter((other) => nodes.get(other) === nodes.get(process));
    const waiting = peers.filter((peer) => pending.has(peer)).length;
    return 3 * pending.size >= 2 * processes || (waiting > 0 && 3 * waiting >= 2 * peers.length);
  };
  return {
    next(context) {
      const { process, faults, random } = context;
      pending.delete(process);
      const next = source.next(context);
      // The source's own reads are kept, since they find lost writes on other keys.
      if (next === null || isWait(next) || next.f === read) return next;
      if (faults !== undefined && faults.begun > faults.ended && isNeeded(process)) {
        const keys = lastWritten !== undefined && random.chance(0.5) ? [lastWritten] : [...pending.values()];
        return { f: read, key: keys[random.below(keys.length)] as string };
      }
      pending.set(process, next.key ?? '');
      return next;
    },
    observe(operation) {
      const { process, node, type, key, result } = operation;
      if (pending.delete(process) && type === 'ok' && result !== false) lastWritten = key;
      if (node !== undefined) nodes.set(process, node);
      source.observe?.(operation);
    },
  };
}
