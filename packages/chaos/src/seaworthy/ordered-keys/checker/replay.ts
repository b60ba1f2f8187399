import type { Item } from '../../../runner/history/keys.ts';
import type { KeysPlan } from '../../../runner/history/transaction.ts';
import type { KeysViolation } from '../../../runner/verdict/keys-results.ts';
import type { ChangeLog } from './change-log.ts';
import { areSame, describeChanges, findDifference, type Difference } from './compare-results.ts';
import { firstWhere } from './first-where.ts';
import { applyTransaction } from './model.ts';
import type { ObservedRevisions } from './observed-revisions.ts';
import { nameOf, type KeysOperation } from './operations.ts';
import { VersionedStore } from './versioned-store.ts';

/** The cause of a revision: an operation, or the end of a lease. */
export type RevisionSource = KeysOperation | { readonly lease: number };

/** The result of replaying the revisions of a run. */
export interface Replayed {
  readonly past: VersionedStore;
  readonly makers: ReadonlyMap<number, RevisionSource>;
  /** The operations that reported no revision, and to which the replay attributed none. */
  readonly loose: readonly KeysOperation[];
  readonly violations: readonly KeysViolation[];
}

/** The transaction that has the same effect as an operation, if any. */
export function planOf({ request }: KeysOperation): KeysPlan | null {
  switch (request.do) {
    case 'txn':
    case 'read':
      return request.plan;
    case 'move': {
      const { from, to, by } = request;
      return {
        then: [
          { increment: from, by: -by },
          { increment: to, by },
        ],
      };
    }
    case 'watch':
    case 'lock':
    case 'unlock':
      return null;
  }
}

/**
 * Replays all operations on a model, in revision order. Each revision must result from exactly one operation, or from
 * the end of a lease. Each result must be correct at its revision. An operation with an unknown outcome may have
 * created a revision.
 */
export function replay(
  operations: readonly KeysOperation[],
  changeLog: ChangeLog,
  observations: ObservedRevisions,
): Replayed {
  return new Replay(operations, changeLog, observations).run();
}

class Replay {
  readonly #store = new VersionedStore();
  readonly #sources = new Map<number, RevisionSource>();
  readonly #violations: KeysViolation[] = [];
  readonly #changeLog: ChangeLog;
  readonly #observed: ObservedRevisions;
  /** Operations whose result has a revision, by that revision. */
  readonly #answered = new Map<number, KeysOperation[]>();
  /** Operations that may have created a revision, but reported none. */
  readonly #withoutRevision: KeysOperation[] = [];
  readonly #failed: KeysOperation[] = [];
  readonly #lockCalls: KeysOperation[] = [];

  constructor(operations: readonly KeysOperation[], changeLog: ChangeLog, observations: ObservedRevisions) {
    this.#changeLog = changeLog;
    this.#observed = observations;
    for (const operation of operations) this.#sort(operation);
  }

  #sort(operation: KeysOperation): void {
    const { request, outcome, answer } = operation;
    const revision = answer?.did === 'txn' ? answer.revision : undefined;
    if (request.do === 'watch') return;
    if (request.do === 'lock') this.#lockCalls.push(operation);
    if (revision !== undefined) {
      const others = this.#answered.get(revision);
      if (others === undefined) this.#answered.set(revision, [operation]);
      else others.push(operation);
    } else if (request.do === 'read') return;
    else if (outcome === 'fail' && request.do !== 'lock') this.#failed.push(operation);
    // Acquiring a lock takes several transactions, so some of them may have been carried out even if the operation
    // failed.
    else this.#withoutRevision.push(operation);
  }

  run(): Replayed {
    const { changes, since, through } = this.#changeLog;
    const revisions = [...new Set([...changes.keys(), ...this.#answered.keys()])].sort((a, b) => a - b);
    for (const revision of revisions) {
      if (revision > through || revision < since - 1 || this.#violations.length > 0) continue;
      const reported = changes.get(revision) ?? [];
      const answered = this.#answered.get(revision) ?? [];
      const source = reported.length === 0 ? null : this.#findSource(revision, reported, answered);
      this.#store.add(revision, reported);
      if (source !== null) this.#sources.set(revision, source);
      for (const operation of answered)
        if (operation !== source) this.#checkRead(operation, revision, reported);
      if (reported.length > 0 && source === null && this.#violations.length === 0)
        this.#describeUnknown(revision, reported);
    }
    return {
      past: this.#store,
      makers: this.#sources,
      loose: this.#withoutRevision,
      violations: this.#violations,
    };
  }

  /** Finds the operation or lease that caused these changes. */
  #findSource(
    revision: number,
    reported: readonly Item[],
    answered: readonly KeysOperation[],
  ): RevisionSource | null {
    const makers = answered.filter((operation) => this.#makes(operation, revision, reported));
    const right = makers.filter((operation) => this.#differenceIn(operation, revision) === null);
    const [source, other] = right;
    if (source !== undefined && other !== undefined)
      this.#violate(
        [source, other],
        `${nameOf(source)} and ${nameOf(other)} were both told that they made revision ${revision} (${describeChanges(reported)})`,
      );
    if (source !== undefined) return source;
    const loose = this.#takeWithoutRevision(revision, reported) ?? this.#requeued(revision, reported);
    if (loose !== undefined) return loose;
    const lease = this.#endedLease(revision, reported);
    if (lease !== null) return { lease };
    // An operation made these changes, but got a wrong result.
    const [wrong] = makers;
    if (wrong !== undefined) {
      const difference = this.#differenceIn(wrong, revision);
      if (difference !== null) this.#violateBy(wrong, revision, difference);
      return wrong;
    }
    return null;
  }

  /**
   * Finds the source of a revision among the operations that reported none. If two operations request the same changes,
   * the one whose results match is preferred, because the other need not have taken effect.
   */
  #takeWithoutRevision(revision: number, reported: readonly Item[]): KeysOperation | undefined {
    // The operations are in invocation order. An operation that began after the revision was observed cannot have
    // created it.
    const isLate = ({ from }: KeysOperation): boolean =>
      revision <= (this.#observed.before(from)?.revision ?? 0);
    const able = this.#withoutRevision
      .slice(0, firstWhere(this.#withoutRevision, isLate))
      .filter((operation) => this.#makes(operation, revision, reported));
    const source =
      able.find((one) => one.answer?.did === 'txn' && this.#differenceIn(one, revision) === null) ?? able[0];
    if (source !== undefined) this.#withoutRevision.splice(this.#withoutRevision.indexOf(source), 1);
    return source;
  }

  /**
   * Finds a lock call that may have created this revision by queueing again. If a waiter's lease expires during an
   * outage, the waiter queues again with a new lease, until it gets the lock.
   */
  #requeued(revision: number, reported: readonly Item[]): KeysOperation | undefined {
    return this.#lockCalls.find((operation) => {
      const { answer } = operation;
      const hasLock = answer?.did === 'lock' && answer.token < revision;
      return !hasLock && this.#mayMake(operation, revision, reported);
    });
  }

  #makes(operation: KeysOperation, revision: number, reported: readonly Item[]): boolean {
    const plan = planOf(operation);
    if (plan === null)
      return operation.request.do === 'lock' && isLockQueueEntry(operation.request.name, reported);
    const run = applyTransaction(plan, this.#store, revision);
    return !run.isRefused && areSame([...run.changes.values()], reported);
  }

  /** Whether an operation without a known revision may have created `revision`. */
  #mayMake(operation: KeysOperation, revision: number, reported: readonly Item[]): boolean {
    const before = this.#observed.before(operation.from);
    return revision > (before?.revision ?? 0) && this.#makes(operation, revision, reported);
  }

  /**
   * The lease whose end explains the reported changes, or null. The changes must delete all keys of that lease, and
   * nothing else.
   */
  #endedLease(revision: number, reported: readonly Item[]): number | null {
    const before = this.#store.find((reported[0] as Item).key, revision - 1);
    const lease = before?.lease ?? 0;
    if (lease === 0) return null;
    const keys = this.#store.in({}, revision - 1).filter((item) => item.lease === lease);
    const isAll =
      keys.length === reported.length && keys.every(({ key }) => reported.some((item) => item.key === key));
    return isAll && reported.every(({ version }) => version === 0) ? lease : null;
  }

  #differenceIn(operation: KeysOperation, revision: number): Difference | null {
    const [plan, { answer }] = [planOf(operation), operation];
    if (plan === null || answer?.did !== 'txn') return null;
    return findDifference(applyTransaction(plan, this.#store, revision), answer);
  }

  /**
   * An operation that reports a revision without having created it must have read that state and changed
   * nothing.
   */
  #checkRead(operation: KeysOperation, revision: number, reported: readonly Item[]): void {
    const [plan, { answer }] = [planOf(operation), operation];
    if (plan === null || answer?.did !== 'txn') return;
    const run = applyTransaction(plan, this.#store, revision + 1);
    const difference = findDifference(run, answer);
    if (difference === null && !run.isRefused && run.changes.size === 0) return;
    const write = applyTransaction(plan, this.#store, revision);
    if (!write.isRefused && write.changes.size > 0) {
      const instead =
        reported.length === 0
          ? 'that revision changed nothing'
          : `that revision changed ${describeChanges(reported)}`;
      this.#violate(
        [operation, this.#sources.get(revision)],
        `${nameOf(operation)} was told that it made revision ${revision} (${describeChanges([...write.changes.values()])}), but ${instead}${this.#describeSource(revision)}`,
      );
    } else if (difference !== null) this.#violateBy(operation, revision, difference);
  }

  #violateBy(operation: KeysOperation, revision: number, difference: Difference): void {
    const source = difference.key === null ? undefined : this.#sources.get(difference.revision);
    const by = source === undefined ? '' : this.#describeSource(difference.revision);
    this.#violate(
      [operation, source],
      `${nameOf(operation)}, at revision ${revision}, ${difference.text}${by}`,
    );
  }

  #describeSource(revision: number): string {
    const source = this.#sources.get(revision);
    if (source === undefined) return '';
    return 'lease' in source ? `, by the end of lease ${source.lease}` : `, by ${nameOf(source)}`;
  }

  #describeUnknown(revision: number, reported: readonly Item[]): void {
    const failed = this.#failed.find((operation) => this.#mayMake(operation, revision, reported));
    if (failed !== undefined)
      return this.#violate(
        [failed],
        `${nameOf(failed)} was told that it had no effect (${failed.error ?? ''}), but made revision ${revision} (${describeChanges(reported)})`,
      );
    const elsewhere = [...this.#answered].find(([other, operations]) => {
      return (
        other !== revision && operations.some((operation) => this.#mayMake(operation, revision, reported))
      );
    });
    const [source] = elsewhere?.[1].filter((operation) => this.#mayMake(operation, revision, reported)) ?? [];
    if (elsewhere !== undefined && source !== undefined)
      return this.#violate(
        [source],
        `${nameOf(source)} was told of revision ${elsewhere[0]}, but made revision ${revision} (${describeChanges(reported)})`,
      );
    this.#violate(
      [],
      `revision ${revision} changed ${describeChanges(reported)}, which no operation asked for`,
    );
  }

  #violate(involved: readonly (RevisionSource | undefined)[], sentence: string): void {
    const operations = involved.flatMap((one) => (one === undefined || 'lease' in one ? [] : [one.from]));
    this.#violations.push({ check: 'transactions', sentence, operations });
  }
}

/** A client queues for a lock by putting a key that is named after its lease. */
function isLockQueueEntry(name: string, reported: readonly Item[]): boolean {
  const [item] = reported;
  if (reported.length !== 1 || item === undefined || item.version !== 1) return false;
  return item.key === `${name}/${item.lease.toString(16).padStart(14, '0')}`;
}
