import type { Action, Aspect, Comparison, KeyRange, Relation, Transaction } from './transaction.ts';

/**
 * The keys of a transaction in its plain form, which is shared by the client library, the JSON API over HTTP and the
 * line protocol. `Text` is the type that represents bytes in each of these.
 */
export type Keys<Text> =
  /** One key. */
  | Text
  /** All keys that begin with `prefix`. */
  | { readonly prefix: Text }
  /** All keys from `from` up to but not including `to`. If a bound is missing, the range is unbounded on that side. */
  | { readonly from?: Text | undefined; readonly to?: Text | undefined };

/** A condition on one key, or on every key of a range. */
export interface Condition<Text> {
  readonly of: Keys<Text>;
  readonly value?: Text | undefined;
  readonly exists?: boolean | undefined;
  readonly version?: number | undefined;
  readonly createRevision?: number | undefined;
  readonly modRevision?: number | undefined;
  readonly lease?: number | undefined;
  /** How the stored value must relate to the given one. Default `equal`. */
  readonly is?: Relation | undefined;
}

const WHOLE_KEY = Symbol.for('seaworthy.client.wholeKey');

interface PinnedCondition<Text> extends Condition<Text> {
  readonly [WHOLE_KEY]?: { readonly of: Text; readonly key: Uint8Array };
}

/**
 * Pins a condition to a key in the scope of `encoding`, so that it refers to the same key in transactions of any scope.
 * The full key is stored under a symbol, which a spread copies and JSON omits. The stored key is ignored once `of` has
 * been replaced.
 */
export function pinnedToScope<Text>(
  condition: Condition<Text> & { readonly of: Text },
  encoding: Encoding<Text>,
): Condition<Text> {
  const { of } = condition;
  const pinned: PinnedCondition<Text> = { ...condition, [WHOLE_KEY]: { of, key: encoding.key(of) } };
  return pinned;
}

export type PlainAction<Text> =
  | {
      readonly get: Keys<Text>;
      readonly limit?: number | undefined;
      readonly revision?: number | undefined;
      readonly reverse?: boolean | undefined;
      readonly want?: 'values' | 'keys' | 'count' | undefined;
    }
  | {
      readonly put: Text;
      readonly value: Text;
      readonly lease?: number | undefined;
      readonly previous?: boolean | undefined;
    }
  | { readonly append: Text; readonly value: Text; readonly previous?: boolean | undefined }
  | { readonly increment: Text; readonly by?: number | undefined }
  | { readonly delete: Keys<Text>; readonly previous?: boolean | undefined }
  | { readonly grant: number; readonly lease?: number | undefined }
  | { readonly renew: number }
  | { readonly revoke: number }
  | { readonly lease: number; readonly keys?: boolean | undefined }
  | { readonly compact: number }
  | PlainTransaction<Text>;

/**
 * Performs the actions in `then` if every condition holds, and otherwise the actions in `else`. The actions take effect
 * atomically, at one revision.
 */
export interface PlainTransaction<Text> {
  readonly if?: readonly Condition<Text>[] | undefined;
  readonly then?: readonly PlainAction<Text>[] | undefined;
  readonly else?: readonly PlainAction<Text>[] | undefined;
}

/** Converts text to bytes. `key` and `value` both throw if the text cannot be converted. */
export interface Encoding<Text> {
  /** Encodes a key, with `scope` as its prefix. An empty key denotes the start of the whole range. */
  readonly key: (text: Text) => Uint8Array;
  readonly value: (text: Text) => Uint8Array;
  /** The prefix of all keys. */
  readonly scope: Uint8Array;
}

const ASPECTS = ['version', 'createRevision', 'modRevision', 'lease'] as const satisfies readonly Aspect[];

export function toTransaction<Text>(plain: PlainTransaction<Text>, encoding: Encoding<Text>): Transaction {
  const actions = (list: readonly PlainAction<Text>[] = []): readonly Action[] =>
    list.map((action) => toAction(action, encoding));
  const comparisons: Comparison[] = [];
  for (const condition of plain.if ?? []) comparisons.push(...toComparisons(condition, encoding));
  return {
    if: comparisons,
    then: actions(plain.then),
    else: actions(plain.else),
  };
}

function toComparisons<Text>(
  condition: PinnedCondition<Text>,
  encoding: Encoding<Text>,
): readonly Comparison[] {
  const whole = condition[WHOLE_KEY];
  const isPinned = whole !== undefined && whole.of === condition.of;
  const range = isPinned ? { key: whole.key, end: null } : toRange(condition.of, encoding);
  const relation = condition.is ?? 'equal';
  const comparisons: Comparison[] = [];
  if (condition.exists !== undefined)
    comparisons.push({
      range,
      aspect: 'version',
      relation: condition.exists ? 'notEqual' : 'equal',
      operand: 0,
    });
  if (condition.value !== undefined)
    comparisons.push({ range, aspect: 'value', relation, operand: encoding.value(condition.value) });
  for (const aspect of ASPECTS) {
    const operand = condition[aspect];
    if (operand !== undefined) comparisons.push({ range, aspect, relation, operand });
  }
  return comparisons;
}

function toAction<Text>(action: PlainAction<Text>, encoding: Encoding<Text>): Action {
  if ('get' in action) {
    const { limit = 0, revision = 0, reverse = false, want = 'values' } = action;
    return { do: 'get', range: toRange(action.get, encoding), limit, revision, reverse, want };
  }
  if ('put' in action) {
    const { lease = 0, previous = false } = action;
    const key = encoding.key(action.put);
    const value = encoding.value(action.value);
    return { do: 'put', key, value, lease, previous };
  }
  if ('append' in action) {
    const key = encoding.key(action.append);
    const value = encoding.value(action.value);
    return { do: 'append', key, value, previous: action.previous ?? false };
  }
  if ('increment' in action) {
    return { do: 'add', key: encoding.key(action.increment), amount: action.by ?? 1 };
  }
  if ('delete' in action) {
    return {
      do: 'delete',
      range: toRange(action.delete, encoding),
      previous: action.previous ?? false,
    };
  }
  if ('grant' in action) return { do: 'grant', ttlMs: action.grant, lease: action.lease ?? 0 };
  if ('renew' in action) return { do: 'renew', lease: action.renew };
  if ('revoke' in action) return { do: 'revoke', lease: action.revoke };
  if ('lease' in action) return { do: 'lease', lease: action.lease, keys: action.keys ?? false };
  if ('compact' in action) return { do: 'compact', revision: action.compact };
  return { do: 'choose', ...toTransaction(action, encoding) };
}

export function toRange<Text>(keys: Keys<Text>, { key, scope }: Encoding<Text>): KeyRange {
  const plain = keys as unknown;
  if (typeof plain === 'string' || plain instanceof Uint8Array) return { key: key(keys as Text), end: null };
  const range = keys as Partial<Record<'prefix' | 'from' | 'to', Text>>;
  if (range.prefix !== undefined) {
    const prefix = key(range.prefix);
    return { key: prefix, end: endOf(prefix) };
  }
  return {
    key: range.from === undefined ? scope : key(range.from),
    end: range.to === undefined ? endOf(scope) : key(range.to),
  };
}

/** The first key after all keys with `prefix`; empty if there is none. */
export function endOf(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  // Copies even a `Buffer`, whose `slice` would not.
  const end = new Uint8Array(prefix.subarray(0, last + 1));
  if (last >= 0) end[last] = (end[last] as number) + 1;
  return end;
}
