import { invalidArgument, SeaworthyError } from '../errors.ts';
import { checkTimeout, MAX_TIMER_MS } from '../options.ts';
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

function expecting(what: string, holds: (value: unknown) => boolean): Check {
  return (value, path) => {
    if (!holds(value)) throw invalidArgument(`expected ${path.at(-1)} to be ${what}`);
  };
}

function isBytes(value: unknown): boolean {
  return typeof value === 'string' || value instanceof Uint8Array;
}

function oneOf(...choices: readonly unknown[]): Check {
  return expecting(`one of ${choices.join(', ')}`, (value) => choices.includes(value));
}

const bytes = expecting('a string or a Uint8Array', isBytes);
const flag = oneOf(true, false);
const list = expecting('a list', Array.isArray);
const whole = expecting(
  'a whole number from 0',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
);
const keys: Check = (value) => {
  if (!isBytes(value)) checkRange(value);
};
/** A call option, which is validated when the call starts. */
const option: Check = () => undefined;

const BOUNDS = { prefix: bytes, from: bytes, to: bytes };
const RANGE = shape(BOUNDS);
const LIST_FIELDS = {
  ...BOUNDS,
  limit: (value: unknown, path: Path) => whole(value === Infinity ? 0 : value, path),
  reverse: flag,
  keysOnly: flag,
};
const DRAFT_LIST = shape(LIST_FIELDS);
const LIST = shape({
  ...LIST_FIELDS,
  revision: whole,
  raw: flag,
  consistency: option,
  endpoint: option,
  timeoutMs: option,
  signal: option,
});
const WATCH = shape({
  ...BOUNDS,
  key: bytes,
  since: whole,
  maxSilenceMs: expecting(
    `from ${MIN_SILENCE_MS} to ${MAX_TIMER_MS} milliseconds, or Infinity`,
    (value) =>
      value === Infinity || (typeof value === 'number' && value >= MIN_SILENCE_MS && value <= MAX_TIMER_MS),
  ),
  initial: flag,
  previous: flag,
  only: oneOf('puts', 'deletes'),
  timeoutMs: option,
  signal: option,
});
const MIRROR = shape({
  ...BOUNDS,
  maxLagMs: expecting(
    `from ${MIN_SILENCE_MS} to ${MAX_TIMER_MS} milliseconds`,
    (value) => typeof value === 'number' && value >= MIN_SILENCE_MS && value <= MAX_TIMER_MS,
  ),
  timeoutMs: option,
  signal: option,
});
const LEASE_FIELDS = {
  ttlMs: expecting('a whole number from 1', (value) => Number.isSafeInteger(value) && (value as number) > 0),
  timeoutMs: (value: unknown) => void checkTimeout(value as number),
  signal: option,
};
const LEASE = shape(LEASE_FIELDS);
const LOCK = shape({ ...LEASE_FIELDS, value: bytes });
const validator = new TransactionValidator({
  key: bytes,
  value: bytes,
  keys,
  deletion: (value) => (isBytes(value) ? undefined : checkDeletion(value)),
  flag,
  whole,
  // The server rejects a 0 where it makes no sense, with its own error code.
  positive: whole,
  integer: expecting('a whole number', Number.isSafeInteger),
  list,
  oneOf,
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
function checkRange(value: unknown, what = 'a range', fields = RANGE): boolean {
  const { key, prefix, from, to } = checkFields(value, what, fields, [], errorFor);
  const ways = [key, prefix, from ?? to].filter((each) => each !== undefined).length;
  if (ways > 1) throw invalidArgument(`${what} takes either a key, or a prefix, or from and to`);
  if (from !== undefined && to !== undefined) {
    const [first, end] = [valueBytes(from as Bytes), valueBytes(to as Bytes)];
    if (end.length > 0 && compareBytes(first, end) > 0)
      throw invalidArgument('from comes after to; use reverse to get the last key first');
  }
  return ways > 0;
}

export function checkList(options: unknown): void {
  checkRange(options, 'a range', LIST);
}

export function checkDraftList(options: unknown): void {
  checkRange(options, 'a range', DRAFT_LIST);
}

export function checkWatch(options: unknown): void {
  checkRange(options, 'a watch', WATCH);
  const { initial, since } = options as { readonly initial?: boolean; readonly since?: number };
  if (initial === true && since !== undefined)
    throw invalidArgument(
      'a watch takes either initial, to begin with the current keys, or since, to begin at a revision',
    );
}

export function checkMirror(options: unknown): void {
  checkRange(options, 'a mirror', MIRROR);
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

export function checkLease(options: unknown): void {
  checkFields(options, 'a lease', LEASE, [], errorFor);
}

export function checkLock(name: unknown, options: unknown = {}): void {
  if (typeof name !== 'string' || name === '')
    throw invalidArgument('expected the name of a lock to be a string that is not empty');
  checkFields(options, 'a lock', LOCK, [], errorFor);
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
