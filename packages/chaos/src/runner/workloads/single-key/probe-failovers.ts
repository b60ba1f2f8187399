import { isWait, type OperationSource } from '../../generators/generator.ts';

/** Limits the attempts to draw a write, because a source that only reads never returns one. */
const MAX_DRAWS = 20;

/**
 * After each failover, makes the reads that a faulty failover would answer wrongly. The new leader reads the key that
 * its predecessor wrote last, and then writes. Every other node, including the old leader, then reads that key. The
 * answers may be wrong for only a few milliseconds, during which random operations seldom meet on one key. `writes`
 * supplies the write, and `others` all other operations.
 */
export function probeFailovers(
  others: OperationSource,
  writes: OperationSource,
  read: string,
): OperationSource {
  const nodes = new Map<number, string>();
  const writing = new Set<number>();
  /** By node: the key that its next operation reads. */
  const unread = new Map<string, string>();
  let leader: string | undefined;
  let lastWritten: string | undefined;
  let awaitsWrite = false;
  const choose: OperationSource['next'] = (context) => {
    const node = nodes.get(context.process) ?? '';
    if (context.faults?.leader !== leader) {
      leader = context.faults?.leader;
      awaitsWrite = true;
      if (leader !== undefined && lastWritten !== undefined) unread.set(leader, lastWritten);
    }
    const key = unread.get(node);
    if (unread.delete(node) && key !== undefined) return { f: read, key };
    for (let draw = 0; awaitsWrite && node === leader && draw < MAX_DRAWS; draw++) {
      const next = writes.next(context);
      if (next === null || isWait(next) || next.f !== read) return next;
    }
    return others.next(context);
  };
  return {
    next(context) {
      const next = choose(context);
      if (next !== null && !isWait(next) && next.f !== read) writing.add(context.process);
      return next;
    },
    observe(operation) {
      const { process, node, type, key, result } = operation;
      if (node !== undefined) nodes.set(process, node);
      if (writing.delete(process) && type === 'ok' && result !== false) {
        if (awaitsWrite) for (const other of nodes.values()) if (other !== leader) unread.set(other, key);
        [lastWritten, awaitsWrite] = [key, false];
      }
      others.observe?.(operation);
    },
  };
}
