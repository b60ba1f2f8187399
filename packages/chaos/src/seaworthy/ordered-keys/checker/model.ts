import type { Item, PartResult } from '../../../runner/history/keys.ts';
import type { KeysAction, KeysCondition, KeysPlan, KeysRange } from '../../../runner/history/transaction.ts';
import { inOrder, isIn, type VersionedStore } from './versioned-store.ts';

/** The result that the model expects of a transaction. */
export type ExpectedResult =
  | {
      readonly isRefused: false;
      readonly succeeded: boolean;
      readonly results: readonly PartResult[];
      /** The changes, by key. */
      readonly changes: ReadonlyMap<string, Item>;
    }
  | { readonly isRefused: true; readonly why: string };

/** A transaction that must be refused. */
class ExpectedRejection extends Error {}

/**
 * Carries out a transaction on the keys as they were just before `revision`. The transaction's changes get that
 * revision.
 */
export function applyTransaction(plan: KeysPlan, past: VersionedStore, revision: number): ExpectedResult {
  const draft = new Draft(past, revision);
  try {
    const { succeeded, results } = draft.choose(plan);
    return { isRefused: false, succeeded, results, changes: draft.changes };
  } catch (error) {
    if (error instanceof ExpectedRejection) return { isRefused: true, why: error.message };
    throw error;
  }
}

const NUMBERS = ['version', 'createRevision', 'modRevision', 'lease'] as const;

class Draft {
  readonly changes = new Map<string, Item>();
  readonly #past: VersionedStore;
  readonly #revision: number;

  constructor(past: VersionedStore, revision: number) {
    this.#past = past;
    this.#revision = revision;
  }

  choose(plan: KeysPlan): { readonly succeeded: boolean; readonly results: readonly PartResult[] } {
    const succeeded = (plan.if ?? []).every((condition) => this.#holds(condition));
    const actions = (succeeded ? plan.then : plan.else) ?? [];
    return { succeeded, results: actions.map((action) => this.#do(action)) };
  }

  /**
   * A condition holds for a range if it holds for every key in the range. An empty range is treated like one key that
   * does not exist.
   */
  #holds({ of, exists, value, is = 'equal', ...numbers }: KeysCondition): boolean {
    const items = this.#in(of);
    if (exists !== undefined && exists !== items.length > 0) return false;
    if (value !== undefined) {
      if (items.length === 0) return false;
      if (!items.every((item) => relates(inOrder(item.value, value), is))) return false;
    }
    return NUMBERS.every((name) => {
      const wanted = numbers[name];
      if (wanted === undefined) return true;
      const found = items.length === 0 ? [0] : items.map((item) => item[name]);
      return found.every((number) => relates(number - wanted, is));
    });
  }

  #do(action: KeysAction): PartResult {
    if ('get' in action) return this.#get(action);
    if ('put' in action) {
      const { put: key, value, lease = 0, previous = false } = action;
      return { did: 'put', previous: this.#set(key, value, lease, previous) };
    }
    if ('append' in action) {
      const { append: key, previous = false } = action;
      const value = (this.#find(key)?.value ?? '') + action.value;
      return { did: 'append', previous: this.#set(key, value, null, previous) };
    }
    if ('increment' in action) {
      const { increment: key, by = 1 } = action;
      const before = this.#find(key)?.value ?? '0';
      if (!/^-?\d+$/.test(before)) throw new ExpectedRejection(`${key} is no number`);
      const value = Number(before) + by;
      this.#set(key, String(value), null, false);
      return { did: 'add', value };
    }
    if ('delete' in action) {
      const items = this.#in(action.delete);
      for (const { key } of items) this.#delete(key);
      return { did: 'delete', deleted: items.length, previous: action.previous === true ? items : [] };
    }
    if ('grant' in action) return leaseOf(action.lease ?? 0, action.grant);
    if ('renew' in action) return leaseOf(action.renew, 0);
    if ('revoke' in action) {
      const keys = this.#in({}).filter(({ lease }) => lease === action.revoke);
      for (const { key } of keys) this.#delete(key);
      return leaseOf(action.revoke, 0);
    }
    if ('lease' in action) return leaseOf(action.lease, 0);
    if ('compact' in action) return { did: 'compact', revision: action.compact };
    return { did: 'choose', ...this.choose(action) };
  }

  #get(action: Extract<KeysAction, { get: unknown }>): PartResult {
    const { get, limit = 0, revision = 0, reverse = false, want = 'values' } = action;
    if (revision >= this.#revision) throw new ExpectedRejection(`revision ${revision} is in the future`);
    const all = revision === 0 ? this.#in(get) : this.#past.in(get, revision);
    const items = reverse ? all.toReversed() : all;
    const some = limit === 0 ? items : items.slice(0, limit);
    const told =
      want === 'count' ? [] : some.map((item) => (want === 'keys' ? { ...item, value: '' } : item));
    return { did: 'get', items: told, count: some.length, more: some.length < items.length };
  }

  #find(key: string): Item | null {
    const changed = this.changes.get(key);
    if (changed !== undefined) return changed.version === 0 ? null : changed;
    return this.#past.find(key, this.#revision - 1);
  }

  #in(range: KeysRange): readonly Item[] {
    if (typeof range === 'string') return [this.#find(range) ?? []].flat();
    const before = this.#past.in(range, this.#revision - 1);
    if (this.changes.size === 0) return before;
    const others = before.filter(({ key }) => !this.changes.has(key));
    const changed = [...this.changes.values()].filter(({ key, version }) => version > 0 && isIn(key, range));
    return [...others, ...changed].sort((a, b) => inOrder(a.key, b.key));
  }

  /** A null `lease` keeps the key's current lease. */
  #set(key: string, value: string, lease: number | null, previous: boolean): Item | null {
    const before = this.#find(key);
    this.#change({
      key,
      value,
      createRevision: before?.createRevision ?? this.#revision,
      modRevision: this.#revision,
      version: (before?.version ?? 0) + 1,
      lease: lease ?? before?.lease ?? 0,
    });
    return previous ? before : null;
  }

  #delete(key: string): void {
    this.#change(deletedAt(key, this.#revision));
  }

  #change(item: Item): void {
    if (this.changes.has(item.key)) throw new ExpectedRejection(`${item.key} is changed twice`);
    this.changes.set(item.key, item);
  }
}

export function deletedAt(key: string, revision: number): Item {
  return { key, value: '', createRevision: 0, modRevision: revision, version: 0, lease: 0 };
}

/** Which leases exist depends on time, so the model does not predict lease results. */
function leaseOf(lease: number, ttlMs: number): PartResult {
  return { did: 'lease', lease, ttlMs, keys: [] };
}

function relates(difference: number, is: NonNullable<KeysCondition['is']>): boolean {
  switch (is) {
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
