import type { Item } from '../../history/keys.ts';
import type { KeysPlan } from '../../history/transaction.ts';
import type { Witness } from './change-log.ts';
import { areSame, describeChanges, findDifference, type Difference } from './compare-results.ts';
import { carryOut } from './model.ts';
import type { Sightings } from './observed-revisions.ts';
import { nameOf, type KeysOperation } from './operations.ts';
import { Past } from './versioned-store.ts';
import type { KeysViolation } from './violation.ts';

/** Who made the changes of a revision: an operation, or the end of a lease. */
export type Maker = KeysOperation | { readonly lease: number };

/** What the revisions of a run were. */
export interface Replayed {
  readonly past: Past;
  readonly makers: ReadonlyMap<number, Maker>;
  /** Operations that may have made a revision that is not known, and made none of these. */
  readonly loose: readonly KeysOperation[];
  readonly violations: readonly KeysViolation[];
}

/** A transaction as far as its effect goes. */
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
 * Carries out all operations on a model, in the order of their revisions. Each revision must be what exactly one of them, or the
 * end of a lease, makes of the one before; and each answer must be right at its revision. Those of unknown outcome may have made one.
 */
export function replay(
  operations: readonly KeysOperation[],
  witness: Witness,
  sightings: Sightings,
): Replayed {
  return new Replay(operations, witness, sightings).run();
}

class Replay {
  readonly #past = new Past();
  readonly #makers = new Map<number, Maker>();
  readonly #violations: KeysViolation[] = [];
  readonly #witness: Witness;
  readonly #sightings: Sightings;
  /** Those that were answered with a revision, by that. */
  readonly #answered = new Map<number, KeysOperation[]>();
  /** Those that made a revision that nobody knows, if they made one. */
  readonly #loose: KeysOperation[] = [];
  readonly #failed: KeysOperation[] = [];

  constructor(operations: readonly KeysOperation[], witness: Witness, sightings: Sightings) {
    this.#witness = witness;
    this.#sightings = sightings;
    for (const operation of operations) this.#sort(operation);
  }

  #sort(operation: KeysOperation): void {
    const { request, outcome, answer } = operation;
    const revision = answer?.did === 'txn' ? answer.revision : undefined;
    if (request.do === 'watch') return;
    if (revision !== undefined) {
      const others = this.#answered.get(revision);
      if (others === undefined) this.#answered.set(revision, [operation]);
      else others.push(operation);
    } else if (request.do === 'read') return;
    else if (outcome === 'fail' && request.do !== 'lock') this.#failed.push(operation);
    // A lock is several transactions, of which some may have been carried out.
    else this.#loose.push(operation);
  }

  run(): Replayed {
    const { changes, since, through } = this.#witness;
    const revisions = [...new Set([...changes.keys(), ...this.#answered.keys()])].sort((a, b) => a - b);
    for (const revision of revisions) {
      if (revision > through || revision < since - 1 || this.#violations.length > 0) continue;
      const told = changes.get(revision) ?? [];
      const answered = this.#answered.get(revision) ?? [];
      const maker = told.length === 0 ? null : this.#findMaker(revision, told, answered);
      this.#past.add(revision, told);
      if (maker !== null) this.#makers.set(revision, maker);
      for (const operation of answered) if (operation !== maker) this.#checkRead(operation, revision, told);
      if (told.length > 0 && maker === null && this.#violations.length === 0)
        this.#tellUnknown(revision, told);
    }
    return { past: this.#past, makers: this.#makers, loose: this.#loose, violations: this.#violations };
  }

  /** Finds whose changes these are. */
  #findMaker(revision: number, told: readonly Item[], answered: readonly KeysOperation[]): Maker | null {
    const makers = answered.filter((operation) => this.#makes(operation, revision, told));
    const right = makers.filter((operation) => this.#differenceIn(operation, revision) === null);
    const [maker, other] = right;
    if (maker !== undefined && other !== undefined)
      this.#violate(
        [maker, other],
        `${nameOf(maker)} and ${nameOf(other)} were both told that they made revision ${revision} (${describeChanges(told)})`,
      );
    if (maker !== undefined) return maker;
    const loose = this.#takeLoose(revision, told);
    if (loose !== undefined) return loose;
    const lease = this.#endedLease(revision, told);
    if (lease !== null) return { lease };
    // It made them, but was told something else.
    const [wrong] = makers;
    if (wrong !== undefined) {
      const difference = this.#differenceIn(wrong, revision);
      if (difference !== null) this.#violateBy(wrong, revision, difference);
      return wrong;
    }
    return null;
  }

  /** Two may ask for the same. The one that was told these very results made them; the other need not have happened. */
  #takeLoose(revision: number, told: readonly Item[]): KeysOperation | undefined {
    const able = this.#loose.filter((operation) => this.#mayMake(operation, revision, told));
    const maker =
      able.find((one) => one.answer?.did === 'txn' && this.#differenceIn(one, revision) === null) ?? able[0];
    if (maker !== undefined) this.#loose.splice(this.#loose.indexOf(maker), 1);
    return maker;
  }

  #makes(operation: KeysOperation, revision: number, told: readonly Item[]): boolean {
    const plan = planOf(operation);
    if (plan === null) return operation.request.do === 'lock' && isPlaceInLine(operation.request.name, told);
    const run = carryOut(plan, this.#past, revision);
    return !run.isRefused && areSame([...run.changes.values()], told);
  }

  /** Whether an operation without a known revision may have made this one. */
  #mayMake(operation: KeysOperation, revision: number, told: readonly Item[]): boolean {
    const before = this.#sightings.before(operation.from);
    return revision > (before?.revision ?? 0) && this.#makes(operation, revision, told);
  }

  /** The lease whose end these changes are: all keys that it had were deleted, and nothing else happened. */
  #endedLease(revision: number, told: readonly Item[]): number | null {
    const before = this.#past.find((told[0] as Item).key, revision - 1);
    const lease = before?.lease ?? 0;
    if (lease === 0) return null;
    const keys = this.#past.in({}, revision - 1).filter((item) => item.lease === lease);
    const isAll =
      keys.length === told.length && keys.every(({ key }) => told.some((item) => item.key === key));
    return isAll && told.every(({ version }) => version === 0) ? lease : null;
  }

  #differenceIn(operation: KeysOperation, revision: number): Difference | null {
    const [plan, { answer }] = [planOf(operation), operation];
    if (plan === null || answer?.did !== 'txn') return null;
    return findDifference(carryOut(plan, this.#past, revision), answer);
  }

  /** Whoever did not make a revision must have found it as it is, and changed nothing. */
  #checkRead(operation: KeysOperation, revision: number, told: readonly Item[]): void {
    const [plan, { answer }] = [planOf(operation), operation];
    if (plan === null || answer?.did !== 'txn') return;
    const run = carryOut(plan, this.#past, revision + 1);
    const difference = findDifference(run, answer);
    if (difference === null && !run.isRefused && run.changes.size === 0) return;
    const write = carryOut(plan, this.#past, revision);
    if (!write.isRefused && write.changes.size > 0) {
      const instead =
        told.length === 0 ? 'nothing changed there' : `what changed there is ${describeChanges(told)}`;
      this.#violate(
        [operation, this.#makers.get(revision)],
        `${nameOf(operation)} was told that it made revision ${revision} (${describeChanges([...write.changes.values()])}), but ${instead}${this.#byWhom(revision)}`,
      );
    } else if (difference !== null) this.#violateBy(operation, revision, difference);
  }

  #violateBy(operation: KeysOperation, revision: number, difference: Difference): void {
    const maker = difference.key === null ? undefined : this.#makers.get(difference.revision);
    const by = maker === undefined ? '' : this.#byWhom(difference.revision);
    this.#violate(
      [operation, maker],
      `${nameOf(operation)}, at revision ${revision}, ${difference.text}${by}`,
    );
  }

  #byWhom(revision: number): string {
    const maker = this.#makers.get(revision);
    if (maker === undefined) return '';
    return 'lease' in maker ? `, by the end of lease ${maker.lease}` : `, by ${nameOf(maker)}`;
  }

  #tellUnknown(revision: number, told: readonly Item[]): void {
    const failed = this.#failed.find((operation) => this.#mayMake(operation, revision, told));
    if (failed !== undefined)
      return this.#violate(
        [failed],
        `${nameOf(failed)} was told that nothing was done (${failed.error ?? ''}), but made revision ${revision} (${describeChanges(told)})`,
      );
    const elsewhere = [...this.#answered].find(([other, operations]) => {
      return other !== revision && operations.some((operation) => this.#mayMake(operation, revision, told));
    });
    const [maker] = elsewhere?.[1].filter((operation) => this.#mayMake(operation, revision, told)) ?? [];
    if (elsewhere !== undefined && maker !== undefined)
      return this.#violate(
        [maker],
        `${nameOf(maker)} was told of revision ${elsewhere[0]}, but made revision ${revision} (${describeChanges(told)})`,
      );
    this.#violate([], `revision ${revision} changed ${describeChanges(told)}, which no operation asked for`);
  }

  #violate(involved: readonly (Maker | undefined)[], sentence: string): void {
    const operations = involved.flatMap((one) => (one === undefined || 'lease' in one ? [] : [one.from]));
    this.#violations.push({ check: 'transactions', sentence, operations });
  }
}

/** Who wants a lock puts a key that is named after its lease. */
function isPlaceInLine(name: string, told: readonly Item[]): boolean {
  const [item] = told;
  if (told.length !== 1 || item === undefined || item.version !== 1) return false;
  return item.key === `${name}/${item.lease.toString(16).padStart(14, '0')}`;
}
