// This file judges edges by the steps of their transactions alone. It shares no index or rule with the code that finds
// them, so a fault there ends in a crash and not in a false accusation.
import { Base, includes, Order } from '../levels.ts';
import type { Level } from '../levels.ts';
import type { Scalar, Transaction } from '../transaction.ts';
import type { Evidence, VersionPair } from './evidence.ts';

/** Whether the history shows this edge, at this level. */
export function isEdge(edge: Evidence, level: Level): boolean {
  const { from, to } = edge;
  if (from.id === to.id || from.outcome === 'fail' || to.outcome === 'fail') return false;
  switch (edge.type) {
    case 'process':
      return (
        level.order >= Order.session && from.outcome === 'ok' && isSameSession(from, to) && from.id < to.id
      );
    case 'realtime':
      return level.order === Order.realtime && from.outcome === 'ok' && from.return! < (to.call ?? -1);
    case 'wr':
      return (
        level.base >= Base.readCommitted && wrote(from, edge.key, edge.value) && saw(to, edge.key, edge.value)
      );
    case 'ww':
      if (level.base < Base.readCommitted && (from.outcome !== 'ok' || to.outcome !== 'ok')) return false;
      return wrote(from, edge.key, edge.earlier) && wrote(to, edge.key, edge.later) && precedes(edge, level);
    case 'rw':
      return missed(from, edge, level) && wrote(to, edge.key, edge.later);
    case 'conflict':
      return (
        level.base >= Base.snapshotIsolation &&
        from.steps.some(([f, key]) => f !== 'r' && key === edge.key) &&
        isEdge({ ...edge, type: 'rw' }, level)
      );
  }
}

/** Whether a transaction read a key and found the value, alone or in a list. */
export function saw(reader: Transaction, key: Scalar, value: Scalar | null): boolean {
  return readsOf(reader, key).some((read) => (isList(read) ? read.includes(value!) : read === value));
}

export function wrote({ steps }: Transaction, key: Scalar, value: Scalar | null): boolean {
  return steps.some((step) => step[0] !== 'r' && step[1] === key && step[2] === value);
}

/** The first list that a transaction read from a key without this element. */
export function listWithout(reader: Transaction, key: Scalar, value: Scalar): readonly Scalar[] | undefined {
  return readsOf(reader, key)
    .filter(isList)
    .find((list) => !list.includes(value));
}

function missed(reader: Transaction, pair: VersionPair, level: Level): boolean {
  if (pair.because.kind === 'missing') return listWithout(reader, pair.key, pair.later) !== undefined;
  return (
    saw(reader, pair.key, pair.earlier) && !wrote(reader, pair.key, pair.earlier) && precedes(pair, level)
  );
}

function precedes({ key, earlier, later, because }: VersionPair, level: Level): boolean {
  if (earlier === later) return false;
  switch (because.kind) {
    case 'initial':
      return earlier === null;
    case 'missing':
      return false;
    case 'listed':
    case 'unread':
      return readsOf(because.reader, key)
        .filter(isList)
        .some((list) => {
          const [a, b] = [list.indexOf(earlier!), list.indexOf(later)];
          return a >= 0 && (because.kind === 'listed' ? b > a : b < 0);
        });
    case 'commit-order': {
      const { first, second } = because;
      return wrote(first, key, earlier) && wrote(second, key, later) && first.commit! < second.commit!;
    }
    case 'path': {
      const { first, path, second } = because;
      const isConnected = [first, ...path.map(({ to }) => to)].every(
        ({ id }, at) => id === (path[at]?.from ?? second).id,
      );
      if (!isConnected || !path.every((edge) => isEdge(edge, level))) return false;
      if (!wrote(first, key, earlier) && !saw(first, key, earlier)) return false;
      if (wrote(second, key, later)) return level.base >= Base.readCommitted;
      return saw(second, key, later) && includes(level, makesVisible(path, wrote(first, key, earlier)));
    }
  }
}

/** The weakest level at which the end of a path must see what its start wrote or read. */
function makesVisible(path: readonly Evidence[], isWriter: boolean): Level {
  if (path.some(({ type }) => type === 'realtime'))
    return { base: Base.snapshotIsolation, order: Order.realtime };
  if (isWriter && path.length === 1 && path[0]!.type === 'wr')
    return { base: Base.readAtomic, order: Order.none };
  return { base: Base.causal, order: Order.session };
}

function readsOf({ outcome, steps }: Transaction, key: Scalar): (Scalar | readonly Scalar[] | null)[] {
  return outcome === 'ok'
    ? steps.filter((step) => step[0] === 'r' && step[1] === key).map((step) => step[2])
    : [];
}

function isList(read: Scalar | readonly Scalar[] | null): read is readonly Scalar[] {
  return Array.isArray(read);
}

function isSameSession(a: Transaction, b: Transaction): boolean {
  return a.process !== undefined && a.process === b.process;
}
