import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { WireError } from './errors.ts';
import type { Limits } from './limits.ts';

/**
 * A range of keys in byte order, from `key` up to but not including `end`. If `end` is null, the range is only `key`.
 * If `end` is empty, the range has no upper bound.
 */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly end: Uint8Array | null;
}

/**
 * The property of a key that a comparison tests. For a key that does not exist, all numeric properties are 0, and the
 * value equals nothing.
 */
export type Aspect = 'value' | 'version' | 'createRevision' | 'modRevision' | 'lease';

export type Relation = 'equal' | 'notEqual' | 'less' | 'greater';

/** A comparison holds if it is true for every key of the range. */
export interface Comparison {
  readonly range: KeyRange;
  readonly aspect: Aspect;
  readonly relation: Relation;
  /** Bytes for `value`, else a number. */
  readonly operand: Uint8Array | number;
}

/** One part of a transaction. */
export type Action =
  | {
      readonly do: 'get';
      readonly range: KeyRange;
      /** The maximum number of keys; 0: as many as fit into an answer. */
      readonly limit: number;
      /** The revision at which to read; 0 for the current revision. */
      readonly revision: number;
      /** Returns the keys in descending order. */
      readonly reverse: boolean;
      readonly want: 'values' | 'keys' | 'count';
    }
  | {
      readonly do: 'put';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      /** The lease that the key is attached to; 0 for none. */
      readonly lease: number;
      /** Whether to return the key's previous state. */
      readonly previous: boolean;
      /**
       * Keeps the key's current value or lease; the key must exist. Servers refuse this until all
       * members support it.
       */
      readonly keeps?: { readonly value: boolean; readonly lease: boolean };
    }
  | {
      readonly do: 'append';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly previous: boolean;
    }
  /** Adds to a whole number that is written in decimal; a key that does not exist counts as 0. */
  | { readonly do: 'add'; readonly key: Uint8Array; readonly amount: number }
  | { readonly do: 'delete'; readonly range: KeyRange; readonly previous: boolean }
  /**
   * A nested transaction. With `first`, its comparisons see the state from before the whole transaction. Servers refuse
   * `first` until all members support it.
   */
  | ({ readonly do: 'choose'; readonly first?: boolean } & Transaction)
  /** Begins a lease; `lease` 0 lets the store choose its number. */
  | {
      readonly do: 'grant';
      readonly lease: number;
      readonly ttlMs: number;
      /**
       * Another id of the lease, such as an etcd client's. Servers refuse this until all members
       * support it.
       */
      readonly alias?: Uint8Array;
    }
  | { readonly do: 'renew'; readonly lease: number }
  /** Ends a lease, and with it its keys. */
  | { readonly do: 'revoke'; readonly lease: number }
  | { readonly do: 'lease'; readonly lease: number; readonly keys: boolean }
  | { readonly do: 'leases' }
  /** Discards the history before `revision`. */
  | { readonly do: 'compact'; readonly revision: number };

/**
 * Performs the actions in `then` if all comparisons hold, and otherwise the actions in `else`. The actions take effect
 * atomically, at one revision.
 */
export interface Transaction {
  readonly if: readonly Comparison[];
  readonly then: readonly Action[];
  readonly else: readonly Action[];
}

/**
 * The flag bits of a put: whether to return the previous state, and which parts of the key to keep.
 */
const PUT = { previous: 1, keepsValue: 2, keepsLease: 4, all: 7 } as const;

const ASPECTS = ['value', 'version', 'createRevision', 'modRevision', 'lease'] as const;
const RELATIONS = ['equal', 'notEqual', 'less', 'greater'] as const;
const WANTS = ['values', 'keys', 'count'] as const;
/**
 * An action's position in this list determines its number on the wire and in the log. A number is never reused for
 * another action.
 */
const ACTIONS = [
  'get',
  'put',
  'append',
  'add',
  'delete',
  'choose',
  'grant',
  'renew',
  'revoke',
  'lease',
  'leases',
  'compact',
  'choose-first',
  'grant-as',
] as const satisfies readonly (Action['do'] | 'choose-first' | 'grant-as')[];

/** The maximum number of actions and comparisons in a transaction, nested ones included. */
export const MAX_ACTIONS = 1_024;
/** The maximum nesting depth of transactions. */
export const MAX_DEPTH = 8;
const MAX_ALIAS_BYTES = 64;

/** @internal Limits on the actions and comparisons of a transaction, nested ones included, and on its depth. */
export interface TransactionShape {
  readonly actions: number;
  readonly depth: number;
}

/** @internal The limits within which every release can read a transaction. */
export const NATIVE_SHAPE: TransactionShape = { actions: MAX_ACTIONS, depth: MAX_DEPTH };
/**
 * @internal The limits for transactions in the log from feature level 5 on, which the etcd API needs. A server option
 * sets a lower limit on the actions that servers accept.
 */
export const WIDE_SHAPE: TransactionShape = { actions: 1_048_576, depth: 128 };

/**
 * @internal Writes a range. The first byte gives its kind: 0 for a single key, 1 for a range with an end, and 2 for a
 * range without an end.
 */
export function writeRange(writer: ByteWriter, { key, end }: KeyRange): void {
  writer.byte(end === null ? 0 : end.length > 0 ? 1 : 2);
  writer.bytes(key);
  if (end !== null && end.length > 0) writer.bytes(end);
}

const NO_END = new Uint8Array(0);

/** @internal */
export function readRange(reader: ByteReader, limits?: Limits): KeyRange {
  const kind = reader.byte();
  const key = reader.bytes();
  if (kind > 2) throw malformed('a range of an unknown kind');
  const end = kind === 0 ? null : kind === 1 ? reader.bytes() : NO_END;
  if (kind === 0 && key.length === 0) throw malformed('a key has at least one byte');
  if (kind === 1 && end?.length === 0) throw malformed('a range ends with an empty key');
  checkKey(key, limits);
  if (end !== null) checkKey(end, limits);
  return { key, end };
}

export function encodeTransaction(transaction: Transaction): Uint8Array {
  const writer = new ByteWriter();
  writeTransaction(writer, transaction);
  return writer.finish();
}

function writeTransaction(writer: ByteWriter, transaction: Transaction): void {
  writer.uint(transaction.if.length);
  for (const comparison of transaction.if) writeComparison(writer, comparison);
  for (const branch of [transaction.then, transaction.else]) {
    writer.uint(branch.length);
    for (const action of branch) writeAction(writer, action);
  }
}

function writeComparison(writer: ByteWriter, { range, aspect, relation, operand }: Comparison): void {
  writer.byte(ASPECTS.indexOf(aspect));
  writer.byte(RELATIONS.indexOf(relation));
  writeRange(writer, range);
  if (typeof operand === 'number') writer.uint(operand);
  else writer.bytes(operand);
}

function kindOf(action: Action): (typeof ACTIONS)[number] {
  if (action.do === 'choose' && action.first === true) return 'choose-first';
  if (action.do === 'grant' && action.alias !== undefined) return 'grant-as';
  return action.do;
}

function writeAction(writer: ByteWriter, action: Action): void {
  writer.byte(ACTIONS.indexOf(kindOf(action)));
  switch (action.do) {
    case 'get':
      writer.byte(WANTS.indexOf(action.want) + (action.reverse ? WANTS.length : 0));
      writeRange(writer, action.range);
      writer.uint(action.limit);
      writer.uint(action.revision);
      return;
    case 'put':
      writer.byte(
        (action.previous ? PUT.previous : 0) +
          (action.keeps?.value === true ? PUT.keepsValue : 0) +
          (action.keeps?.lease === true ? PUT.keepsLease : 0),
      );
      writer.bytes(action.key);
      writer.bytes(action.value);
      writer.uint(action.lease);
      return;
    case 'append':
      writer.byte(action.previous ? 1 : 0);
      writer.bytes(action.key);
      writer.bytes(action.value);
      return;
    case 'add':
      writer.bytes(action.key);
      writer.float(action.amount);
      return;
    case 'delete':
      writer.byte(action.previous ? 1 : 0);
      writeRange(writer, action.range);
      return;
    case 'choose':
      writeTransaction(writer, action);
      return;
    case 'grant':
      writer.uint(action.lease);
      writer.uint(action.ttlMs);
      if (action.alias !== undefined) writer.bytes(action.alias);
      return;
    case 'renew':
    case 'revoke':
      writer.uint(action.lease);
      return;
    case 'lease':
      writer.byte(action.keys ? 1 : 0);
      writer.uint(action.lease);
      return;
    case 'leases':
      return;
    case 'compact':
      writer.uint(action.revision);
      return;
  }
}

/**
 * Reads a transaction; byte fields are views. Throws {@link WireError} if it is malformed or beyond `limits`.
 *
 * @internal
 */
export function decodeTransaction(bytes: Uint8Array, limits?: Limits, shape?: TransactionShape): Transaction {
  return readTransaction(new ByteReader(bytes), limits, shape);
}

/** @internal */
export function readTransaction(
  reader: ByteReader,
  limits?: Limits,
  shape: TransactionShape = NATIVE_SHAPE,
): Transaction {
  return new TransactionReader(reader, limits, shape).read();
}

class TransactionReader {
  readonly #reader: ByteReader;
  readonly #limits: Limits | undefined;
  readonly #shape: TransactionShape;
  #left: number;

  constructor(reader: ByteReader, limits: Limits | undefined, shape: TransactionShape) {
    this.#shape = shape;
    this.#left = shape.actions;
    this.#reader = reader;
    this.#limits = limits;
  }

  read(): Transaction {
    const transaction = this.#transaction(1);
    this.#reader.end();
    return transaction;
  }

  #transaction(depth: number): Transaction {
    if (depth > this.#shape.depth)
      throw new WireError(
        'transaction_too_large',
        `transactions are nested deeper than ${this.#shape.depth}`,
      );
    return {
      if: this.#list(() => this.#comparison()),
      then: this.#list(() => this.#action(depth)),
      else: this.#list(() => this.#action(depth)),
    };
  }

  #list<Item>(read: () => Item): readonly Item[] {
    const count = this.#reader.uint();
    this.#left -= count;
    if (this.#left < 0)
      throw new WireError(
        'transaction_too_large',
        `a transaction has at most ${this.#shape.actions} comparisons and actions`,
      );
    const items: Item[] = [];
    while (items.length < count) items.push(read());
    return items;
  }

  #comparison(): Comparison {
    const reader = this.#reader;
    const aspect = ASPECTS[reader.byte()];
    const relation = RELATIONS[reader.byte()];
    if (aspect === undefined || relation === undefined) throw malformed('an unknown kind of comparison');
    const range = readRange(reader, this.#limits);
    return { range, aspect, relation, operand: aspect === 'value' ? this.#value() : reader.uint() };
  }

  #action(depth: number): Action {
    const reader = this.#reader;
    const action = ACTIONS[reader.byte()];
    if (action === undefined) throw new WireError('unknown_operation', 'a transaction has an unknown action');
    switch (action) {
      case 'get': {
        const kind = reader.byte();
        const want = WANTS[kind % WANTS.length] as (typeof WANTS)[number];
        if (kind >= 2 * WANTS.length) throw malformed('an unknown kind of get');
        const range = readRange(reader, this.#limits);
        const limit = reader.uint();
        const revision = reader.uint();
        return { do: action, range, limit, revision, reverse: kind >= WANTS.length, want };
      }
      case 'put': {
        const flags = reader.byte();
        if (flags > PUT.all) throw malformed('an unknown flag');
        const previous = (flags & PUT.previous) !== 0;
        const put = {
          do: action,
          previous,
          key: this.#key(),
          value: this.#value(),
          lease: reader.uint(),
        } as const;
        if (flags < PUT.keepsValue) return put;
        const keeps = { value: (flags & PUT.keepsValue) !== 0, lease: (flags & PUT.keepsLease) !== 0 };
        return { ...put, keeps };
      }
      case 'append': {
        const previous = this.#flag();
        return { do: action, previous, key: this.#key(), value: this.#value() };
      }
      case 'add': {
        const key = this.#key();
        const amount = reader.float();
        if (!Number.isSafeInteger(amount) || Object.is(amount, -0))
          throw malformed('expected a whole number to add');
        return { do: action, key, amount };
      }
      case 'delete': {
        const previous = this.#flag();
        return { do: action, previous, range: readRange(reader, this.#limits) };
      }
      case 'choose':
        return { do: action, ...this.#transaction(depth + 1) };
      case 'choose-first':
        return { do: 'choose', first: true, ...this.#transaction(depth + 1) };
      case 'grant':
      case 'grant-as': {
        const lease = reader.uint();
        const ttlMs = reader.uint();
        if (ttlMs < 1) throw malformed('a lease lasts at least 1 ms');
        const grant = { do: 'grant', lease, ttlMs } as const;
        return action === 'grant' ? grant : { ...grant, alias: aliasOf(reader.bytes()) };
      }
      case 'renew':
      case 'revoke':
        return { do: action, lease: reader.uint() };
      case 'lease': {
        const keys = this.#flag();
        return { do: action, keys, lease: reader.uint() };
      }
      case 'leases':
        return { do: action };
      case 'compact':
        return { do: action, revision: reader.uint() };
    }
  }

  #flag(): boolean {
    const flag = this.#reader.byte();
    if (flag > 1) throw malformed('an unknown flag');
    return flag === 1;
  }

  #key(): Uint8Array {
    const key = this.#reader.bytes();
    if (key.length === 0) throw malformed('a key has at least one byte');
    checkKey(key, this.#limits);
    return key;
  }

  #value(): Uint8Array {
    const value = this.#reader.bytes();
    const most = this.#limits?.valueBytes ?? Infinity;
    if (value.length > most)
      throw new WireError(
        'value_too_large',
        `the value has ${value.length} bytes; the maximum is ${most} (--max-value-bytes)`,
      );
    return value;
  }
}

/** Whether a transaction changes nothing in any branch, so that it can be answered as a read. */
export function isReadOnly(transaction: Transaction): boolean {
  return transaction.then.every(onlyReads) && transaction.else.every(onlyReads);
}

function onlyReads(action: Action): boolean {
  if (action.do === 'choose') return isReadOnly(action);
  return action.do === 'get' || action.do === 'lease' || action.do === 'leases';
}

/** Copies the alias. The bytes are a view of a log entry, and the lease outlives that entry. */
function aliasOf(bytes: Uint8Array): Uint8Array {
  if (bytes.length === 0 || bytes.length > MAX_ALIAS_BYTES)
    throw malformed(`an alias has 1 to ${MAX_ALIAS_BYTES} bytes`);
  return bytes.slice();
}

function checkKey(key: Uint8Array, limits: Limits | undefined): void {
  if (limits !== undefined && key.length > limits.keyBytes)
    throw new WireError(
      'key_too_long',
      `the key has ${key.length} bytes; the maximum is ${limits.keyBytes} (--max-key-bytes)`,
    );
}

function malformed(message: string): WireError {
  return new WireError('invalid_request', message);
}
