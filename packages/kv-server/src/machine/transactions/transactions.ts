import type { Action, Comparison, KeyItem, Transaction, WrittenOutcome } from '@seaworthy/client/wire';

import type { Capacities } from '../capacities.ts';
import { NEWEST_LEVEL } from '../entries/level.ts';
import type { Settings } from '../entries/settings.ts';
import { compactAt } from '../keys/compaction.ts';
import { keysOf, type Lease, type Leases } from '../leases/leases.ts';
import type { ChangeOutcome } from '../keys/change-outcome.ts';
import type { KeyNumber } from '../keys/key-index.ts';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import { fits, LEASE_OVERHEAD_BYTES, weightOf } from '../keys/overhead.ts';
import { isInGap } from '../keys/revision-gap.ts';
import { rulesAt, type LevelRules } from '../level-rules.ts';
import { Refused } from '../refused.ts';
import {
  copiedBy,
  MAX_COPIED_BYTES,
  MAX_VERSIONS,
  maxLeasesOf,
  tooManyLeases,
  tooManyVersions,
  tooMuchCopied,
} from './limits.ts';
import { existingIn, itemBytes, locationsIn, readRange, type Budget } from './ranges.ts';

/**
 * The approximate limits on the keys that one query scans and on the bytes that it returns. They amount to a few
 * milliseconds of work.
 */
const QUERY_KEYS = 10_000;
const QUERY_BYTES = 1_048_576;

/*
 * All releases must apply the following limits alike, so they never change.
 */
/**
 * The most keys that a transaction may read. If the setting `maxTransactionKeys` is absent, the keys that the
 * transaction compares or deletes also count against this limit.
 */
export const MAX_KEYS = 10_000;
/** Reads of ranges stop once the answer has about this many bytes. */
export const ANSWER_BYTES = 1_048_576;
/** An answer that exceeds `ANSWER_BYTES` by more than this is refused. */
export const MAX_EXCESS_BYTES = 4_194_304;
/** The most keys that a lease may have if the setting `maxTransactionKeys` is absent. */
const MAX_KEYS_OF_LEASE = 10_000;

/**
 * Only the bytes of a continuation key beyond this length count towards the size of the answer. Logged transactions
 * may return any number of continuation keys up to this length.
 */
const UNCOUNTED_NEXT_BYTES = 4_096;

const KEYS_OPTION = '--max-transaction-keys; a long key counts once for each KiB';

/** The replicated settings and feature level. */
export interface Rules {
  readonly settings: Pick<Settings, 'valueBytes' | 'maxTransactionKeys'>;
  readonly level: number;
  readonly capacities?: Capacities;
}

export interface TransactionResult {
  readonly succeeded: boolean;
  readonly outcomes: readonly WrittenOutcome[];
}

/**
 * Whether a transaction's comparisons held, together with the decisions for the nested transactions that are evaluated
 * up front.
 */
interface Decision {
  readonly succeeded: boolean;
  readonly inner: ReadonlyMap<Action, Decision>;
}

const NOTHING_INSIDE: Decision['inner'] = new Map();

/** Runs transactions. Each takes effect completely at one revision, or not at all. */
export class Transactions {
  readonly #store: KeyValueStore;
  readonly #leases: Leases;
  #budget: Budget = { keys: 0, bytes: 0, versions: 0 };
  /** The setting `maxTransactionKeys`, and the number and weight of the keys that were counted against it. */
  #maxKeys: number | undefined;
  #countedKeys = 0;
  #countedWeight = 0;
  #maxLeases = 0;
  #copiedBytes = 0;
  #valueBytes = 0;
  #rules: LevelRules = rulesAt(NEWEST_LEVEL);
  /** The revision to compact to after the commit; 0 for none. */
  #compactTo = 0;
  /** The log time, or null if it is not known. */
  #now: number | null = null;

  constructor(store: KeyValueStore, leases: Leases) {
    this.#store = store;
    this.#leases = leases;
  }

  /** Runs a transaction. If an action fails, rolls everything back and throws {@link Refused}. */
  run(
    transaction: Transaction,
    now: number | null,
    { settings, level, capacities }: Rules,
  ): TransactionResult {
    this.#now = now;
    this.#valueBytes = settings.valueBytes;
    this.#rules = rulesAt(level);
    this.#maxKeys = settings.maxTransactionKeys;
    this.#countedKeys = this.#countedWeight = 0;
    this.#maxLeases = maxLeasesOf(settings, capacities?.leases);
    const versions = this.#rules.limitsWork ? MAX_VERSIONS : Infinity;
    this.#budget = { keys: MAX_KEYS, bytes: ANSWER_BYTES, versions, isReplicated: true };
    this.#copiedBytes = 0;
    this.#compactTo = 0;
    const { chosen } = this.#leases;
    this.#store.begin();
    try {
      const result = this.#choose(transaction);
      this.#store.commit();
      if (this.#compactTo > 0) compactAt(level, this.#store, this.#compactTo);
      return result;
    } catch (error) {
      this.#store.rollback();
      // A rollback normally makes the chosen lease ids available again. After a long search for a free id, they stay
      // used up instead, because every refused transaction would otherwise repeat the search.
      if (!this.#rules.limitsWork || this.#leases.chosen - chosen <= MAX_KEYS) this.#leases.take(chosen);
      throw error;
    }
  }

  /** Runs a read-only transaction, as far as the budget allows. */
  read(transaction: Transaction, now: number, { settings }: Rules): TransactionResult {
    this.#now = now;
    this.#maxKeys = settings.maxTransactionKeys;
    this.#countedKeys = this.#countedWeight = 0;
    this.#rules = rulesAt(NEWEST_LEVEL);
    this.#budget = { keys: QUERY_KEYS, bytes: QUERY_BYTES, versions: MAX_VERSIONS };
    return this.#choose(transaction);
  }

  /** `decision` is given for a nested transaction that was decided up front. */
  #choose(transaction: Transaction, decision: Decision = this.#decide(transaction)): TransactionResult {
    const { succeeded, inner } = decision;
    const actions = succeeded ? transaction.then : transaction.else;
    const outcomes = actions.map((action) => {
      const decided = inner.get(action);
      const outcome =
        action.do === 'choose' && decided !== undefined
          ? ({ did: 'choose', ...this.#choose(action, decided) } as const)
          : this.#do(action);
      this.#checkAnswer();
      return outcome;
    });
    return { succeeded, outcomes };
  }

  #checkAnswer(): void {
    if (this.#budget.bytes < -MAX_EXCESS_BYTES)
      throw new Refused(
        'transaction_too_large',
        `the answer would have more than ${ANSWER_BYTES + MAX_EXCESS_BYTES} bytes`,
        { limit: 'answer' },
      );
  }

  #decide(transaction: Transaction): Decision {
    const succeeded = transaction.if.every((comparison) => this.#holds(comparison));
    let inner: Map<Action, Decision> | undefined;
    for (const action of succeeded ? transaction.then : transaction.else)
      if (action.do === 'choose' && action.first === true)
        (inner ??= new Map()).set(action, this.#decide(action));
    return { succeeded, inner: inner ?? NOTHING_INSIDE };
  }

  #holds(comparison: Comparison): boolean {
    const { range, aspect, relation, operand } = comparison;
    let isEmpty = true;
    for (const location of locationsIn(this.#store, range)) {
      isEmpty = false;
      this.#countKey();
      if (!isAsExpected(this.#store.compareAt(location, comparison), relation)) return false;
    }
    if (!isEmpty) return true;
    return aspect !== 'value' && isAsExpected(0 - (operand as number), relation);
  }

  /** Counts a key that is compared or deleted. */
  #countKey(weight = 1): void {
    if (this.#maxKeys === undefined) this.#takeFromBudget();
    else if (!fits(++this.#countedKeys, (this.#countedWeight += weight), this.#maxKeys))
      throw tooLarge(`the transaction compares or deletes more than ${this.#maxKeys} keys (${KEYS_OPTION})`);
  }

  #takeFromBudget(): void {
    if (--this.#budget.keys < 0) throw tooLarge(`the transaction looks at more than ${MAX_KEYS} keys`);
  }

  /**
   * Charges a list of leases, or of a lease's keys, to the budget. Such lists are not paginated, so the first list in a
   * transaction may have any length. Further lists are limited, because hundreds of long lists would stall every
   * replica.
   */
  #list(length: number): void {
    if (!this.#rules.limitsLeaseLists) return;
    if (this.#budget.keys <= 0) this.#takeFromBudget();
    this.#budget.keys -= length;
  }

  /**
   * The amount that listing the keys of a lease takes from the budget. Keys of up to 4 KiB count once, because
   * logged transactions rely on that.
   */
  #lengthOf(lease: Lease | undefined): number {
    if (lease === undefined) return 0;
    return Math.max(lease.keys.size, this.#maxKeys === undefined ? 0 : lease.keys.weight / 4);
  }

  #do(action: Action): WrittenOutcome {
    switch (action.do) {
      case 'get':
        return this.#get(action);
      case 'put':
      case 'append':
        return this.#write(action);
      case 'add':
        return this.#add(action);
      case 'delete':
        return this.#delete(action);
      case 'choose':
        return { did: 'choose', ...this.#choose(action) };
      case 'grant':
        return this.#grant(action);
      case 'renew':
        return this.#renew(action.lease);
      case 'revoke':
        return this.#revoke(action.lease);
      case 'lease':
        if (action.keys) this.#list(this.#lengthOf(this.#leases.get(action.lease)));
        return this.#describe(this.#leases.get(action.lease), action.lease, action.keys);
      case 'leases':
        this.#list(this.#leases.size);
        return { did: 'leases', leases: this.#leases.all().map(({ id }) => id) };
      case 'compact':
        return this.#compact(action.revision);
    }
  }

  #get(action: Extract<Action, { do: 'get' }>): WrittenOutcome {
    this.#checkRevision(action.revision);
    if (action.revision > 0 && this.#budget.versions <= 0) throw tooManyVersions();
    const outcome = readRange(this.#store, action, this.#budget);
    if (outcome.next !== null && this.#rules.limitsWork)
      this.#budget.bytes -= Math.max(0, outcome.next.length - UNCOUNTED_NEXT_BYTES);
    return outcome;
  }

  #checkRevision(revision: number): void {
    const { revision: newest, since, gap } = this.#store;
    if (revision > newest)
      throw new Refused(
        'future_revision',
        `revision ${revision} is in the future; the store is at ${newest}`,
      );
    if (revision !== 0 && revision < since) throw compacted(revision, since);
    if (isInGap(gap, revision)) throw compacted(revision, gap.before);
  }

  #write(action: Extract<Action, { do: 'put' | 'append' }>): WrittenOutcome {
    const { key, value, previous } = action;
    this.#copiedBytes += copiedBy(action, this.#store);
    if (this.#copiedBytes > MAX_COPIED_BYTES && this.#rules.limitsWork) throw tooMuchCopied();
    const before = previous ? this.#current(key) : null;
    if (action.do === 'put' && action.keeps !== undefined) {
      const current = this.#store.get(key);
      if (current === null) throw new Refused('key_not_found', `there is no key ${nameOf(key)}`);
      const kept = action.keeps.value ? current.value : value;
      if (!action.keeps.lease) this.#checkLease(action.lease, key);
      this.#checkValue(kept.length);
      this.#changed(this.#store.write(key, kept, action.keeps.lease ? null : action.lease), key);
    } else if (action.do === 'put') {
      this.#checkLease(action.lease, key);
      this.#checkValue(value.length);
      this.#changed(this.#store.write(key, value, action.lease), key);
    } else {
      this.#checkValue(value.length);
      this.#changed(this.#store.append(key, value, this.#valueBytes), key);
    }
    return { did: action.do, previous: before };
  }

  #checkLease(id: number, key: Uint8Array): void {
    if (id === 0) return;
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.isInherited) throw noLease(id);
    const most = this.#maxKeys ?? MAX_KEYS_OF_LEASE;
    const count = lease.keys.size + 1;
    const weight = this.#maxKeys === undefined ? count : lease.keys.weight + weightOf(key);
    if (fits(count, weight, most) || (this.#rules.rewritesKeysOfFullLease && lease.keys.has(key))) return;
    const option = this.#maxKeys === undefined ? '' : ` (${KEYS_OPTION})`;
    throw tooLarge(`lease ${id} has ${most} keys already${option}`);
  }

  #checkValue(bytes: number): void {
    if (bytes > this.#valueBytes)
      throw new Refused(
        'value_too_large',
        `the value would have ${bytes} bytes; the maximum is ${this.#valueBytes}`,
      );
  }

  #add({ key, amount }: Extract<Action, { do: 'add' }>): WrittenOutcome {
    const before = this.#store.get(key)?.value;
    const value = (before === undefined ? 0 : numberIn(before)) + amount;
    if (!Number.isSafeInteger(value))
      throw new Refused('number_too_large', `${value} is beyond what can be counted exactly, 2^53 - 1`);
    this.#changed(this.#store.write(key, Buffer.from(String(value)), null), key);
    return { did: 'add', value };
  }

  #delete({ range, previous }: Extract<Action, { do: 'delete' }>): WrittenOutcome {
    const items: KeyItem[] = [];
    const numbers: KeyNumber[] = [];
    const store = this.#store;
    for (const number of existingIn(store, range)) {
      const location = store.keys.locationOf(number);
      this.#countKey(weightOf(store.peekKeyAt(location)));
      numbers.push(number);
      if (previous) items.push(this.#countInReply(store.itemAt(location)));
    }
    // Refuse early, because deleting the keys and rolling that back would double the pause. All releases must
    // refuse in the same way, so the error for a key that is changed twice still takes precedence.
    if (items.every(({ modRevision }) => modRevision <= store.revision)) this.#checkAnswer();
    for (const number of numbers) {
      const outcome = store.deleteFound(number);
      if (!outcome.changed) this.#changed(outcome, store.keyAt(store.keys.locationOf(number)));
    }
    return { did: 'delete', deleted: numbers.length, previous: items };
  }

  #current(key: Uint8Array): KeyItem | null {
    for (const location of locationsIn(this.#store, { key, end: null }))
      return this.#countInReply(this.#store.itemAt(location));
    return null;
  }

  #countInReply(item: KeyItem): KeyItem {
    this.#budget.bytes -= itemBytes(item);
    return item;
  }

  #changed(outcome: ChangeOutcome, key: Uint8Array): void {
    if (outcome.changed) return;
    switch (outcome.reason) {
      case 'twice':
        throw new Refused('changed_twice', `the transaction changes the key ${nameOf(key)} twice`);
      case 'full':
        throw quotaExceeded(this.#store);
      case 'last_version':
        throw lastVersion();
      case 'too_large':
        return this.#checkValue(outcome.bytes);
      case 'absent':
      case 'mismatch':
        return;
    }
  }

  #grant({ lease: wanted, ttlMs, alias }: Extract<Action, { do: 'grant' }>): WrittenOutcome {
    const leases = this.#leases;
    if (leases.get(wanted) !== undefined) throw new Refused('lease_exists', `lease ${wanted} exists already`);
    if (this.#store.exceedsQuota(0, LEASE_OVERHEAD_BYTES)) throw quotaExceeded(this.#store);
    if (leases.size >= this.#maxLeases && this.#rules.limitsWork) throw tooManyLeases(this.#maxLeases);
    const id = wanted === 0 ? leases.choose() : wanted;
    if (wanted === 0) leases.take(id);
    const lease = leases.add(id, ttlMs, this.#now, alias);
    this.#store.onUndo(() => leases.remove(lease));
    return this.#describe(lease, id, false);
  }

  #renew(id: number): WrittenOutcome {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.isInherited) return this.#describe(undefined, id, false);
    const { endsAt } = lease;
    this.#leases.renew(lease, this.#now === null ? null : this.#now + lease.ttlMs);
    this.#store.onUndo(() => this.#leases.renew(lease, endsAt));
    return this.#describe(lease, id, false);
  }

  #revoke(id: number): WrittenOutcome {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw noLease(id);
    const outcome = this.#describe(lease, id, true);
    // A lease may have more keys than the setting now allows. A transaction that only revokes that lease must still
    // succeed.
    const isExempt = this.#maxKeys !== undefined && this.#countedKeys === 0;
    if (isExempt) [this.#countedKeys, this.#countedWeight] = [lease.keys.size, lease.keys.weight];
    this.#leases.remove(lease);
    this.#store.onUndo(() => this.#leases.restore(lease));
    for (const key of outcome.keys) {
      if (!isExempt) this.#countKey(weightOf(key));
      this.#changed(this.#store.delete(key), key);
    }
    return outcome;
  }

  #describe(
    lease: Lease | undefined,
    id: number,
    withKeys: boolean,
  ): Extract<WrittenOutcome, { did: 'lease' }> {
    if (lease === undefined) return { did: 'lease', lease: id, ttlMs: 0, leftMs: 0, keys: [] };
    const { endsAt } = lease;
    const ttlMs = Math.min(lease.ttlMs, Number.MAX_SAFE_INTEGER);
    const left = endsAt === null || this.#now === null ? ttlMs : Math.max(1, Math.floor(endsAt - this.#now));
    // For the longest possible lease, floating-point rounding may give a remaining time that is larger than clients can
    // read.
    const leftMs = Math.min(left, Number.MAX_SAFE_INTEGER);
    return { did: 'lease', lease: id, ttlMs, leftMs, keys: withKeys ? keysOf(lease) : [] };
  }

  #compact(revision: number): WrittenOutcome {
    this.#checkRevision(revision);
    if (revision <= this.#store.since) throw compacted(revision, this.#store.since);
    this.#compactTo = revision;
    return { did: 'compact', revision };
  }
}

function isAsExpected(difference: number, relation: Comparison['relation']): boolean {
  switch (relation) {
    case 'equal':
      return difference === 0;
    case 'notEqual':
      return difference !== 0;
    case 'less':
      return difference < 0;
    case 'greater':
      return difference > 0;
  }
}

const WHOLE = /^-?(0|[1-9]\d{0,15})$/;

function numberIn(value: Uint8Array): number {
  const text = value.length > 17 ? '' : Buffer.from(value).toString('latin1');
  const number = Number(text);
  if (WHOLE.test(text) && Number.isSafeInteger(number)) return number;
  throw new Refused(
    'not_a_number',
    'the value is not a whole number in decimal between -(2^53 - 1) and 2^53 - 1',
  );
}

function nameOf(key: Uint8Array): string {
  return JSON.stringify(Buffer.from(key).toString('utf8').slice(0, 100));
}

function tooLarge(message: string): Refused {
  return new Refused('transaction_too_large', message);
}

function noLease(id: number): Refused {
  return new Refused('lease_not_found', `lease ${id} does not exist, or has ended`);
}

export function lastVersion(): Refused {
  return new Refused(
    'number_too_large',
    'the key has the highest version, 2^48 - 1; delete it to begin at 1',
  );
}

export function compacted(revision: number, since: number): Refused {
  return new Refused('compacted', `revision ${revision} is compacted; history begins at ${since}`, { since });
}

export function quotaExceeded({ quotaBytes, quotaCountsOverhead }: KeyValueStore): Refused {
  const message = quotaCountsOverhead
    ? `keys, values and leases would take more than ${quotaBytes} bytes, which is what the memory of the smallest member allows`
    : `the keys and values would have more than ${quotaBytes} bytes`;
  return new Refused('quota_exceeded', message);
}
