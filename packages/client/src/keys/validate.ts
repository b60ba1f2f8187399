import { invalidArgument, SeaworthyError } from '../errors.ts';
import { MAX_TIMER_MS } from '../options.ts';
import { FLAG, oneOf, type Rule } from '../system/check-options.ts';
import { compareBytes } from '../util/byte-strings.ts';
import { MAX_DEPTH } from '../wire/index.ts';
import { valueBytes, type Bytes } from './bytes.ts';
import {
  checkFields,
  shape,
  TransactionValidator,
  type Check,
  type Path,
  type Violation,
} from './transaction-validator.ts';

/** The minimum `maxSilenceMs` of a watch. */
export const MIN_SILENCE_MS = 100;

function isBytes(value: unknown): boolean {
  return typeof value === 'string' || value instanceof Uint8Array;
}

function isWhole(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export const BYTES: Rule = { expected: 'a string or a Uint8Array', holds: isBytes };
export const WHOLE: Rule = { expected: 'a whole number from 0', holds: isWhole };
export const SILENCE: Rule = {
  expected: `from ${MIN_SILENCE_MS} to ${MAX_TIMER_MS} milliseconds`,
  holds: (value) => typeof value === 'number' && value >= MIN_SILENCE_MS && value <= MAX_TIMER_MS,
};
export const LEASE_TTL: Rule = {
  expected: 'a whole number from 1',
  holds: (value) => isWhole(value) && value !== 0,
};

export function orInfinity({ expected, holds }: Rule): Rule {
  return { expected: `${expected}, or Infinity`, holds: (value) => value === Infinity || holds(value) };
}

export const RANGE_RULES = { prefix: BYTES, from: BYTES, to: BYTES };
export const SCAN_RULES = { ...RANGE_RULES, limit: orInfinity(WHOLE), reverse: FLAG, keysOnly: FLAG };

/** Applies a rule to a field of a transaction. */
function expecting({ expected, holds }: Rule): Check {
  return (value, path) => {
    if (!holds(value)) throw invalidArgument(`expected ${path.at(-1)} to be ${expected}`);
  };
}

const bytes = expecting(BYTES);
const whole = expecting(WHOLE);
const RANGE = shape({ prefix: bytes, from: bytes, to: bytes });
const validator = new TransactionValidator({
  key: bytes,
  value: bytes,
  keys: (value) => void (isBytes(value) || checkRange(value)),
  deletion: (value) => (isBytes(value) ? undefined : checkDeletion(value)),
  flag: expecting(FLAG),
  whole,
  // The server rejects a 0 where it makes no sense, with its own error code.
  positive: whole,
  integer: expecting({ expected: 'a whole number', holds: Number.isSafeInteger }),
  list: expecting({ expected: 'a list', holds: Array.isArray }),
  oneOf: (...choices) => expecting(oneOf(...choices)),
  errorFor,
  isStrict: false,
});

function errorFor(violation: Violation, path: Path): SeaworthyError {
  switch (violation.kind) {
    case 'not-an-object':
      return invalidArgument(`expected ${violation.what} to be an object`);
    case 'unknown-field':
      return invalidArgument(
        `${violation.what} has no field ${JSON.stringify(path.at(-1))}; expected ${violation.known.join(', ')}`,
      );
    case 'missing-field':
      return invalidArgument(`${violation.what} needs a value for ${violation.name}`);
    case 'empty-condition':
      return invalidArgument(`a condition needs one of ${violation.known.join(', ')}`);
    case 'unknown-action':
      return invalidArgument(
        `expected an action to have one of ${violation.known.join(', ')}, or to be a transaction`,
      );
    case 'too-deep':
      return new SeaworthyError('transaction_too_large', `transactions are nested deeper than ${MAX_DEPTH}`);
  }
}

/** Returns whether the range names any key or bound. */
function checkRange(value: unknown): boolean {
  return checkBounds('a range', checkFields(value, 'a range', RANGE, [], errorFor));
}

export function checkBounds(
  what: string,
  { key, prefix, from, to }: Partial<Record<'key' | 'prefix' | 'from' | 'to', Bytes | undefined>>,
): boolean {
  const ways = [key, prefix, from ?? to].filter((each) => each !== undefined).length;
  if (ways > 1) throw invalidArgument(`${what} takes either a key, or a prefix, or from and to`);
  if (from !== undefined && to !== undefined) {
    const [first, end] = [valueBytes(from), valueBytes(to)];
    if (end.length > 0 && compareBytes(first, end) > 0)
      throw invalidArgument('from comes after to; use reverse to get the last key first');
  }
  return ways > 0;
}

/** Returns the lease, 0 for none, and the TTL in whole milliseconds, Infinity for none. */
export function checkExpiry(options: { readonly lease?: unknown; readonly ttlMs?: unknown }): {
  lease: number;
  ttlMs: number;
} {
  const { lease = 0 } = options;
  const ttlMs = options.ttlMs ?? Infinity;
  whole(lease, ['lease']);
  if (typeof ttlMs !== 'number' || !(ttlMs > 0) || (ttlMs > Number.MAX_SAFE_INTEGER && ttlMs !== Infinity))
    throw invalidArgument('expected ttlMs to be a number of milliseconds above 0');
  if (lease !== 0 && ttlMs !== Infinity)
    throw invalidArgument('a key can have a lease or a ttlMs, but not both');
  return { lease: lease as number, ttlMs: Math.ceil(ttlMs) };
}

/** Returns the revision to read at; 0 for the current one. */
export function checkRevision(revision: number | undefined): number {
  whole(revision ?? 0, ['revision']);
  return revision ?? 0;
}

export function checkName(name: unknown, of: string): void {
  if (typeof name !== 'string' || name === '')
    throw invalidArgument(`expected the name of ${of} to be a string that is not empty`);
}

export function checkDeletion(range: unknown): void {
  if (!checkRange(range))
    throw invalidArgument("a deletion needs a prefix, from or to; all keys have the prefix ''");
  // On the wire an empty end means no end, so an empty variable would delete all keys.
  if ((range as { readonly to?: string | Uint8Array }).to?.length === 0)
    throw invalidArgument('the `to` of a deletion is empty; leave it out to delete up to the last key');
}

/** Throws `invalid_argument` unless `plan` is a valid `TransactionPlan`. */
export function checkPlan(plan: unknown): void {
  validator.check(plan);
}
