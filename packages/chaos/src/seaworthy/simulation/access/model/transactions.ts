// The model of keys and leases, with their limits. It follows `docs/reference/errors.md#limits`, and the section "Memory" of
// `docs/operating/deploy.md#sizing`.
import type { Action, Comparison, KeyRange, Transaction } from '@seaworthy/client/wire';

import { describeItem, list } from './answers.ts';
import { contains, intervalOf, textOf } from './request.ts';
import { endLease, keysOfLease, Refusal, refuseIf, type Item, type State } from './state.ts';

const KEY_BYTES = 92;
const LEASED_KEY_BYTES = 172;
const LEASE_BYTES = 768;
const DEFAULT_MAX_KEYS = 10_000;

/** The actions of all branches, at all levels. */
export function actionsOf(transaction: Transaction): readonly Action[] {
  return [...transaction.then, ...transaction.else].flatMap((action) =>
    action.do === 'choose' ? actionsOf(action) : [action],
  );
}

/** Throws a `Refusal` if an alarm forbids the action. */
export function checkAlarms({ alarms }: State, action: Action['do']): void {
  const has = (kind: string): boolean => [...alarms].some((alarm) => alarm.startsWith(kind));
  const stores = ['put', 'append', 'add', 'grant'].includes(action);
  refuseIf(has('CORRUPT') && (stores || ['delete', 'revoke', 'compact'].includes(action)), 'store_corrupt');
  refuseIf(has('NOSPACE') && stores, 'quota_exceeded');
}

/** The execution of one transaction on a state. If a method throws a `Refusal`, the state may be partly changed. */
export class Execution {
  readonly #state: State;
  /** The time of the command; null if a follower forwarded it without one. */
  readonly #now: number | null;
  readonly #maxKeys: number;
  readonly #changed = new Set<string>();
  /** The results of those conditions that are evaluated against the state from before the whole transaction. */
  readonly #decided = new Map<Transaction, boolean>();
  /** The number of keys that have been compared or deleted. */
  #counted = 0;

  constructor(state: State, now: number | null) {
    this.#state = state;
    this.#now = now;
    this.#maxKeys = state.settings.maxTransactionKeys ?? DEFAULT_MAX_KEYS;
  }

  /** Returns whether the conditions held, and the outcomes. */
  run(transaction: Transaction): string {
    const holds = this.#decided.get(transaction) ?? this.#decide(transaction);
    return `${holds} ${list((holds ? transaction.then : transaction.else).map((action) => this.#do(action)))}`;
  }

  write(key: string, item: Item): void {
    refuseIf(item.value.length > this.#state.settings.valueBytes, 'value_too_large');
    this.#change(key);
    this.#withinQuota(() => this.#state.keys.set(key, item));
  }

  append(key: string, value: string): void {
    const before = this.#state.keys.get(key);
    this.write(key, { value: (before?.value ?? '') + value, lease: before?.lease ?? 0 });
  }

  #decide(transaction: Transaction): boolean {
    const holds = transaction.if.every((comparison) => this.#holds(comparison));
    for (const action of holds ? transaction.then : transaction.else)
      if (action.do === 'choose' && action.first === true) this.#decided.set(action, this.#decide(action));
    return holds;
  }

  /**
   * Evaluates a comparison. The simulated clients compare only leases, and a missing key counts as having lease 0. The
   * evaluation stops at the first key that fails the comparison.
   */
  #holds({ range, relation, operand }: Comparison): boolean {
    const isMet = (lease: number): boolean => (lease === operand) === (relation === 'equal');
    const keys = this.#keysIn(range);
    if (keys.length === 0) return isMet(0);
    return keys.every((key) => {
      this.#count(1);
      return isMet(this.#state.keys.get(key)?.lease ?? 0);
    });
  }

  #do(action: Action): string {
    const { keys, leases } = this.#state;
    switch (action.do) {
      case 'get':
        return this.#describe(this.#keysIn(action.range));
      case 'put':
      case 'append': {
        const key = textOf(action.key);
        const previous = this.#describe(action.previous ? [key] : []);
        if (action.do === 'put') this.#put(key, action);
        else this.append(key, textOf(action.value));
        return previous;
      }
      case 'add': {
        const key = textOf(action.key);
        const { value = '0', lease = 0 } = keys.get(key) ?? {};
        refuseIf(String(Number(value)) !== value || !Number.isSafeInteger(Number(value)), 'not_a_number');
        const sum = String(Number(value) + action.amount);
        this.write(key, { value: sum, lease });
        return sum;
      }
      case 'delete': {
        const deleted = this.#keysIn(action.range);
        const previous = this.#describe(action.previous ? deleted : []);
        this.#count(deleted.length);
        for (const key of deleted) this.#change(key);
        for (const key of deleted) keys.delete(key);
        return `${deleted.length} ${previous}`;
      }
      case 'choose':
        return this.run(action);
      case 'grant':
        refuseIf(leases.has(action.lease), 'lease_exists');
        refuseIf(leases.size >= this.#state.limits.capacities.leases, 'quota_exceeded');
        this.#withinQuota(() => this.#beginLease(action.lease, action.ttlMs));
        return this.#describeLease(action.lease, false);
      case 'renew': {
        const lease = leases.get(action.lease);
        if (lease === undefined || lease.isInherited) return '0 ms []';
        this.#beginLease(action.lease, lease.ttlMs);
        return this.#describeLease(action.lease, false);
      }
      case 'revoke':
        return this.#revoke(action.lease);
      case 'lease':
        return this.#describeLease(action.lease, action.keys);
      case 'leases':
        return list([...leases.keys()].sort((one, other) => one - other));
      case 'compact':
        // The model has no history, so it cannot predict the outcome of a compaction. Clients therefore compact in a
        // separate transaction, and translate any success into this same answer.
        throw new Refusal('compacted');
    }
  }

  #put(key: string, { value, lease, keeps }: Extract<Action, { do: 'put' }>): void {
    const before = this.#state.keys.get(key);
    refuseIf(keeps !== undefined && before === undefined, 'key_not_found');
    if (keeps?.lease !== true && lease !== 0) {
      refuseIf(this.#state.leases.get(lease)?.isInherited !== false, 'lease_not_found');
      const isFull = keysOfLease(this.#state, lease).length >= this.#maxKeys;
      refuseIf(isFull && before?.lease !== lease, 'transaction_too_large');
    }
    this.write(key, {
      value: keeps?.value === true ? (before?.value ?? '') : textOf(value),
      lease: keeps?.lease === true ? (before?.lease ?? 0) : lease,
    });
  }

  #beginLease(id: number, ttlMs: number): void {
    this.#state.leases.set(id, {
      ttlMs,
      endsAt: this.#now === null ? null : this.#now + ttlMs,
      isInherited: false,
    });
  }

  #revoke(id: number): string {
    refuseIf(!this.#state.leases.has(id), 'lease_not_found');
    const outcome = this.#describeLease(id, true);
    const keys = keysOfLease(this.#state, id);
    // If the key limit was lowered, a lease may have more keys than the limit allows. It can still be revoked, provided
    // that the transaction has counted no other key.
    const isAlone = this.#counted === 0;
    for (const key of keys) {
      if (isAlone) this.#counted++;
      else this.#count(1);
      this.#change(key);
    }
    endLease(this.#state, id);
    return outcome;
  }

  #count(keys: number): void {
    this.#counted += keys;
    refuseIf(keys > 0 && this.#counted > this.#maxKeys, 'transaction_too_large');
  }

  #change(key: string): void {
    refuseIf(this.#changed.has(key), 'changed_twice');
    this.#changed.add(key);
  }

  /** A store that is over its quota still accepts changes that do not increase its size. */
  #withinQuota(change: () => void): void {
    const { quotaBytes = 0 } = this.#state.settings;
    const before = usedBytes(this.#state);
    change();
    refuseIf(quotaBytes > 0 && usedBytes(this.#state) > Math.max(quotaBytes, before), 'quota_exceeded');
  }

  #keysIn(range: KeyRange): readonly string[] {
    const interval = intervalOf(range);
    return [...this.#state.keys.keys()].filter((key) => contains(interval, key)).sort();
  }

  #describe(names: readonly string[]): string {
    const { keys } = this.#state;
    return list(names.filter((key) => keys.has(key)).map((key) => describeItem(key, keys.get(key) as Item)));
  }

  #describeLease(id: number, withKeys: boolean): string {
    return `${this.#state.leases.get(id)?.ttlMs ?? 0} ms ${list(withKeys ? keysOfLease(this.#state, id) : [])}`;
  }
}

function usedBytes({ keys, leases, settings }: State): number {
  const hasOverhead = settings.quotaCountsOverhead === true;
  let bytes = hasOverhead ? leases.size * LEASE_BYTES : 0;
  for (const [key, { value, lease }] of keys) {
    bytes += key.length + value.length;
    if (hasOverhead) bytes += lease === 0 ? KEY_BYTES : key.length + LEASED_KEY_BYTES;
  }
  return bytes;
}
