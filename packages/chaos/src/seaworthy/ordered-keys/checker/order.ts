import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import type { ChangeLog } from './change-log.ts';
import { findDifference, type Difference } from './compare-results.ts';
import { firstWhere } from './first-where.ts';
import { applyTransaction } from './model.ts';
import { ObservedRevisions, type RevisionObservation } from './observed-revisions.ts';
import { nameOf, type KeysOperation, type KeyWrite, type WatchLog } from './operations.ts';
import { planOf, type Replayed } from './replay.ts';

/** Collects every observation of a revision. */
export function observationsIn(
  operations: readonly KeysOperation[],
  writes: readonly KeyWrite[],
  watchLogs: readonly WatchLog[],
): ObservedRevisions {
  return new ObservedRevisions([
    ...operations.flatMap((operation): RevisionObservation[] => {
      const { answer, to: at, ended: time, from } = operation;
      const revision =
        answer?.did === 'txn' ? answer.revision : answer?.did === 'lock' ? answer.token : undefined;
      return revision === undefined ? [] : [{ at, time, from, revision, name: nameOf(operation) }];
    }),
    ...writes.map(({ to: at, ended: time, from, revision, name }) => ({ at, time, from, revision, name })),
    ...watchLogs.flatMap(({ name, parts }) =>
      parts.map(({ told, through, at, time }) => {
        const revision = Math.max(through, told.at(-1)?.revision ?? 0);
        return { at, time, from: null, revision, name };
      }),
    ),
  ]);
}

/** The revisions that operations made, with the history indices of their invocations. */
export function revisionsMade(makers: Replayed['makers']): { from: number; revision: number }[] {
  return [...makers].flatMap(([revision, source]) =>
    'from' in source ? [{ from: source.from, revision }] : [],
  );
}

/**
 * Gives an upper bound on the store's revision at a point in the history, based on the writes that were invoked after
 * that point.
 */
export class LaterWrites {
  /** The writes in invocation order. Each entry holds the lowest revision among that write and all later writes. */
  readonly #writes: readonly { readonly from: number; readonly revision: number }[];

  constructor(writes: readonly { readonly from: number; readonly revision: number }[]) {
    const sorted = [...writes].sort((a, b) => a.from - b.from);
    let lowest = Infinity;
    this.#writes = sorted
      .toReversed()
      .map(({ from, revision }) => ({ from, revision: (lowest = Math.min(lowest, revision)) }))
      .toReversed();
  }

  /** The highest revision that the store can have had at `at`. */
  limit(at: number): number {
    return (this.#writes[firstWhere(this.#writes, ({ from }) => from > at)]?.revision ?? Infinity) - 1;
  }
}

/**
 * Checks real-time order. If an operation is invoked after another has completed, it must not see a lower revision than
 * the earlier operation did. If it writes, it must create a higher revision.
 */
export function checkOrder(
  operations: readonly KeysOperation[],
  writes: readonly KeyWrite[],
  { makers }: Replayed,
  observations: ObservedRevisions,
): readonly KeysViolation[] {
  const violations: KeysViolation[] = [];
  // Prefer operations to watches as witnesses. A watch usually sees a revision first, but an operation makes the
  // violation easier to understand.
  const answered = observationsIn(operations, writes, []);
  const check = (name: string, from: number, revision: number, isMaker: boolean): void => {
    const isTooLow = (one: RevisionObservation | null): boolean =>
      one !== null && (revision < one.revision || (revision === one.revision && isMaker));
    const before = [answered.before(from), observations.before(from)].find(isTooLow) ?? null;
    if (before === null) return;
    const what = isMaker ? `made revision ${revision}` : `saw the store at revision ${revision}`;
    violations.push({
      check: 'transactions',
      sentence: `${name} ${what}, but ${before.name} had been told of revision ${before.revision} before it began`,
      operations: before.from === null ? [from] : [from, before.from],
    });
  };
  for (const operation of operations) {
    const { answer, request, from } = operation;
    if (answer?.did !== 'txn' || answer.revision === undefined) continue;
    if (request.do === 'read' && request.isLocal === true) continue;
    check(nameOf(operation), from, answer.revision, makers.get(answer.revision) === operation);
  }
  const names = new Map<number, KeyWrite>();
  for (const write of writes) {
    const { name, from, revision } = write;
    check(name, from, revision, true);
    const source = makers.get(revision);
    const other =
      names.get(revision)?.name ?? (source !== undefined && 'from' in source ? nameOf(source) : null);
    if (other !== null)
      violations.push({
        check: 'transactions',
        sentence: `${name} and ${other} both made revision ${revision}`,
        operations: [from],
      });
    names.set(revision, write);
  }
  return violations;
}

/**
 * An operation whose result has no revision must be correct at some revision between its invocation and
 * completion.
 */
export function checkWithoutRevision(
  operations: readonly KeysOperation[],
  writes: readonly KeyWrite[],
  { past, makers, loose }: Replayed,
  observations: ObservedRevisions,
  { since, through }: ChangeLog,
): readonly KeysViolation[] {
  const later = new LaterWrites([...revisionsMade(makers), ...writes]);
  const violations: KeysViolation[] = [];
  for (const operation of loose)
    if (operation.outcome === 'ok' && operation.request.do === 'move' && later.limit(operation.to) <= through)
      violations.push({
        check: 'transactions',
        sentence: `${nameOf(operation)} was acknowledged, but no revision contains its changes`,
        operations: [operation.from],
      });
  for (const operation of operations) {
    const { request, answer, from, to } = operation;
    if (request.do !== 'read' || answer?.did !== 'txn' || answer.revision !== undefined) continue;
    const first = Math.max(
      since - 1,
      request.isLocal === true ? 0 : (observations.before(from)?.revision ?? 0),
    );
    const last = later.limit(to);
    if (last > through) continue;
    const between = past.between(first + 1, last);
    const plan = planOf(operation) ?? {};
    const differenceAt = (revision: number): Difference | null =>
      findDifference(applyTransaction(plan, past, revision + 1), answer);
    // Search from the newest revision backwards: a local read may be arbitrarily stale, but is usually recent.
    const match = between.findLast(({ revision }) => differenceAt(revision) === null);
    if (match !== undefined || differenceAt(first) === null) continue;
    violations.push({
      check: 'transactions',
      sentence: `${nameOf(operation)}, at any revision from ${first} to ${last}, ${differenceAt(between.at(-1)?.revision ?? first)?.text ?? ''}`,
      operations: [from],
    });
  }
  return violations;
}
