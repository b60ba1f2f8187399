// This file verifies edges using only the steps of their transactions. It shares no index or rule with the code that
// finds the edges, so a bug in that code causes a crash rather than a false report of an anomaly.
import { Base, includes, Order } from '../levels.ts';
import type { Level } from '../levels.ts';
import type { Scalar, Step, Transaction } from '../transaction.ts';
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
        stepsOn(from, edge.key).some(([f]) => f !== 'r') &&
        isEdge({ ...edge, type: 'rw' }, level)
      );
  }
}

/** Whether a transaction read a key and found the value, alone or in a list. */
export function saw(reader: Transaction, key: Scalar, value: Scalar | null): boolean {
  return readsOf(reader, key).some((read) => (isList(read) ? read.includes(value!) : read === value));
}

export function wrote(writer: Transaction, key: Scalar, value: Scalar | null): boolean {
  return stepsOn(writer, key).some(([f, , written]) => f !== 'r' && written === value);
}

/** Returns the first list that the transaction read from the key and that lacks this element. */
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
      return earlier === because.value;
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

/**
 * Returns the weakest level at which the last transaction of a path must see what the first transaction wrote or read.
 */
function makesVisible(path: readonly Evidence[], isWriter: boolean): Level {
  if (path.some(({ type }) => type === 'realtime'))
    return { base: Base.snapshotIsolation, order: Order.realtime };
  if (isWriter && path.length === 1 && path[0]!.type === 'wr')
    return { base: Base.readAtomic, order: Order.none };
  return { base: Base.causal, order: Order.session };
}

function readsOf(reader: Transaction, key: Scalar): Step[2][] {
  if (reader.outcome !== 'ok') return [];
  return stepsOn(reader, key).flatMap(([f, , value]) => (f === 'r' ? [value] : []));
}

/**
 * Caches the steps of each transaction by key, because a single final read of all keys may be the witness for every
 * edge of a long cycle.
 */
const STEPS_BY_KEY = new WeakMap<Transaction, Map<Scalar, Step[]>>();

function stepsOn(transaction: Transaction, key: Scalar): readonly Step[] {
  let byKey = STEPS_BY_KEY.get(transaction);
  if (byKey === undefined) {
    STEPS_BY_KEY.set(transaction, (byKey = new Map<Scalar, Step[]>()));
    for (const step of transaction.steps) {
      const steps = byKey.get(step[1]);
      if (steps === undefined) byKey.set(step[1], [step]);
      else steps.push(step);
    }
  }
  return byKey.get(key) ?? [];
}

function isList(read: Scalar | readonly Scalar[] | null): read is readonly Scalar[] {
  return Array.isArray(read);
}

function isSameSession(a: Transaction, b: Transaction): boolean {
  return a.process !== undefined && a.process === b.process;
}
