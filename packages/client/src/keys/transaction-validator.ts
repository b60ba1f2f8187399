/*
 * Schema validation of transactions, shared by the library and `seaworthy txn`. Types do not protect plain JavaScript or
 * parsed JSON: unchecked, a misspelt condition would always hold, and a misspelt range would mean all keys.
 */
import { MAX_DEPTH } from '../wire/index.ts';

/**
 * The position of a value, such as `['then', 0, 'value']`. The same array is reused throughout a validation, so checks
 * must not keep a reference to it.
 */
export type Path = (string | number)[];

/** Throws if the value at `path` is invalid. */
export type Check = (value: unknown, path: Path) => void;

/** The allowed fields of an object. */
export type Shape = ReadonlyMap<string, Check>;

type Fields = Readonly<Record<string, unknown>>;

const PARTS = ['if', 'then', 'else'] as const;

/** A structural error. `what` names the object, such as `a condition`. */
export type Violation =
  | { readonly kind: 'not-an-object'; readonly what: string; readonly value: unknown }
  | { readonly kind: 'unknown-field'; readonly what: string; readonly known: readonly string[] }
  | { readonly kind: 'missing-field'; readonly what: string; readonly name: string }
  | { readonly kind: 'empty-condition' | 'unknown-action'; readonly known: readonly string[] }
  | { readonly kind: 'too-deep' };

export type ErrorFor = (violation: Violation, path: Path) => Error;

type FieldType = 'key' | 'value' | 'keys' | 'deletion' | 'flag' | 'whole' | 'positive' | 'integer' | 'list';

/** How an input format (JavaScript values, or JSON text) spells its values and words its errors. */
export interface Dialect extends Readonly<Record<FieldType, Check>> {
  readonly oneOf: (...choices: readonly string[]) => Check;
  readonly errorFor: ErrorFor;
  /** If true, a write without `value` is rejected too, and so is `is` without a field to compare. */
  readonly isStrict: boolean;
}

export function shape(fields: Readonly<Record<string, Check>>): Shape {
  return new Map(Object.entries(fields));
}

/** Checks that `value` is an object with only the given fields. A field that is undefined counts as absent. */
export function checkFields(
  value: unknown,
  what: string,
  fields: Shape,
  path: Path,
  errorFor: ErrorFor,
): Fields {
  if (!isObject(value)) throw errorFor({ kind: 'not-an-object', what, value }, path);
  for (const name in value) {
    const check = fields.get(name);
    path.push(name);
    if (check === undefined) throw errorFor({ kind: 'unknown-field', what, known: [...fields.keys()] }, path);
    if (value[name] !== undefined) check(value[name], path);
    path.pop();
  }
  return value;
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export class TransactionValidator {
  readonly #dialect: Dialect;
  readonly #transaction: Shape;
  readonly #condition: Shape;
  readonly #aspects: readonly string[];
  /**
   * The actions and their shapes. The first of these names that appears as a field of an object determines the object's
   * action.
   */
  readonly #actions: readonly (readonly [string, Shape])[];

  constructor(dialect: Dialect) {
    const { key, value, keys, deletion, flag, whole, positive, integer, list, oneOf } = dialect;
    const aspects = {
      value,
      exists: flag,
      version: whole,
      createRevision: whole,
      modRevision: whole,
      lease: whole,
    };
    this.#dialect = dialect;
    this.#transaction = shape({ if: list, then: list, else: list });
    this.#condition = shape({ of: keys, ...aspects, is: oneOf('equal', 'notEqual', 'less', 'greater') });
    this.#aspects = Object.keys(aspects);
    this.#actions = Object.entries({
      get: shape({
        get: keys,
        limit: whole,
        revision: whole,
        reverse: flag,
        want: oneOf('values', 'keys', 'count'),
      }),
      put: shape({ put: key, value, lease: whole, previous: flag }),
      append: shape({ append: key, value, previous: flag }),
      increment: shape({ increment: key, by: integer }),
      delete: shape({ delete: deletion, previous: flag }),
      grant: shape({ grant: positive, lease: whole }),
      renew: shape({ renew: positive }),
      revoke: shape({ revoke: positive }),
      lease: shape({ lease: positive, keys: flag }),
      compact: shape({ compact: positive }),
    });
  }

  /** Throws the dialect's error for the first mistake. */
  check(plan: unknown): void {
    this.#checkTransaction(plan, [], 1);
  }

  #checkTransaction(plan: unknown, path: Path, depth: number): void {
    const { errorFor } = this.#dialect;
    if (depth > MAX_DEPTH) throw errorFor({ kind: 'too-deep' }, path);
    const parts = checkFields(plan, 'a transaction', this.#transaction, path, errorFor);
    for (const part of PARTS) {
      const items = (parts[part] ?? []) as readonly unknown[];
      for (let index = 0; index < items.length; index++) {
        path.push(part, index);
        if (part === 'if') this.#checkCondition(items[index], path);
        else this.#checkAction(items[index], path, depth);
        path.pop();
        path.pop();
      }
    }
  }

  #checkCondition(condition: unknown, path: Path): void {
    const { errorFor, isStrict } = this.#dialect;
    const what = 'a condition';
    const given = checkFields(condition, what, this.#condition, path, errorFor);
    if (given['of'] === undefined) throw errorFor({ kind: 'missing-field', what, name: 'of' }, path);
    const ignored = isStrict && given['is'] !== undefined ? 'exists' : undefined;
    if (this.#aspects.every((name) => given[name] === undefined || name === ignored))
      throw errorFor({ kind: 'empty-condition', known: this.#aspects }, path);
  }

  #checkAction(action: unknown, path: Path, depth: number): void {
    const { errorFor, isStrict } = this.#dialect;
    if (!isObject(action)) throw errorFor({ kind: 'not-an-object', what: 'an action', value: action }, path);
    const known = this.#actions.find(([name]) => name in action);
    if (known === undefined) {
      if (PARTS.some((part) => part in action)) return this.#checkTransaction(action, path, depth + 1);
      throw errorFor({ kind: 'unknown-action', known: this.#actions.map(([name]) => name) }, path);
    }
    const [what, fields] = known;
    checkFields(action, what, fields, path, errorFor);
    const required = isStrict && fields.has('value') ? 'value' : what;
    if (action[required] === undefined) throw errorFor({ kind: 'missing-field', what, name: required }, path);
  }
}
