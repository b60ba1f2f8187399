import { invalidArgument, SeaworthyError } from '../errors.ts';
import { checkTimeout, MAX_TIMER_MS } from '../options.ts';
import { MAX_DEPTH } from '../wire/index.ts';

/** The least `maxSilenceMs` of a watch. */
export const MIN_SILENCE_MS = 100;

/*
 * Types do not reach plain JavaScript, parsed JSON, or a variable that happens to be undefined. Taken as it comes, a misspelt condition
 * would always hold, and a misspelt range would be all keys.
 */

/** Throws where a field has something that it must not. */
type Check = (value: unknown, name: string) => void;
type Shape = ReadonlyMap<string, Check>;
type Given = Readonly<Record<string, unknown>>;

function expecting(what: string, holds: (value: unknown) => boolean): Check {
  return (value, name) => {
    if (!holds(value)) throw invalidArgument(`expected ${name} to be ${what}`);
  };
}

function isBytes(value: unknown): boolean {
  return typeof value === 'string' || value instanceof Uint8Array;
}

function oneOf(...choices: readonly unknown[]): Check {
  return expecting(`one of ${choices.join(', ')}`, (value) => choices.includes(value));
}

function shape(fields: Readonly<Record<string, Check>>): Shape {
  return new Map(Object.entries(fields));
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
/** Of a call, and looked at where it begins. */
const option: Check = () => undefined;

const BOUNDS = { prefix: bytes, from: bytes, to: bytes };
const RANGE = shape(BOUNDS);
const LIST = shape({
  ...BOUNDS,
  limit: (value, name) => whole(value === Infinity ? 0 : value, name),
  revision: whole,
  reverse: flag,
  keysOnly: flag,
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
  previous: flag,
  only: oneOf('puts', 'deletes'),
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
const ASPECTS = {
  value: bytes,
  exists: flag,
  version: whole,
  createRevision: whole,
  modRevision: whole,
  lease: whole,
};
const ASPECT_NAMES = Object.keys(ASPECTS);
const CONDITION = shape({ of: keys, ...ASPECTS, is: oneOf('equal', 'notEqual', 'less', 'greater') });
const TRANSACTION = shape({ if: list, then: list, else: list });
/** The first of these names that an object has says what it is. */
const ACTIONS = Object.entries({
  get: shape({
    get: keys,
    limit: whole,
    revision: whole,
    reverse: flag,
    want: oneOf('values', 'keys', 'count'),
  }),
  put: shape({ put: bytes, value: bytes, lease: whole, previous: flag }),
  append: shape({ append: bytes, value: bytes, previous: flag }),
  increment: shape({ increment: bytes, by: expecting('a whole number', Number.isSafeInteger) }),
  delete: shape({ delete: (value) => (isBytes(value) ? undefined : checkDeletion(value)), previous: flag }),
  grant: shape({ grant: whole, lease: whole }),
  renew: shape({ renew: whole }),
  revoke: shape({ revoke: whole }),
  lease: shape({ lease: whole, keys: flag }),
  compact: shape({ compact: whole }),
});

function objectIn(value: unknown, what: string): Given {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Given;
  throw invalidArgument(`expected ${what} to be an object`);
}

/** Fields may be undefined, save the one that is `needed`. */
function fieldsOf(value: unknown, what: string, fields: Shape, needed?: string): Given {
  const given = objectIn(value, what);
  for (const name in given) {
    const check = fields.get(name);
    if (check === undefined)
      throw invalidArgument(
        `${what} has no field ${JSON.stringify(name)}; expected ${[...fields.keys()].join(', ')}`,
      );
    if (given[name] !== undefined) check(given[name], name);
  }
  if (needed !== undefined && given[needed] === undefined)
    throw invalidArgument(`${what} needs a value for ${needed}`);
  return given;
}

/** Says whether any keys are named. */
function checkRange(value: unknown, what = 'a range', fields = RANGE): boolean {
  const { key, prefix, from, to } = fieldsOf(value, what, fields);
  const ways = [key, prefix, from ?? to].filter((each) => each !== undefined).length;
  if (ways > 1) throw invalidArgument(`${what} has either a key, or a prefix, or from and to`);
  if (from !== undefined && to !== undefined) {
    const [first, end] = [Buffer.from(from as Uint8Array), Buffer.from(to as Uint8Array)];
    if (end.length > 0 && first.compare(end) > 0)
      throw invalidArgument('from comes after to; use reverse to get the last key first');
  }
  return ways > 0;
}

export function checkList(options: unknown): void {
  checkRange(options, 'a range', LIST);
}

export function checkWatch(options: unknown): void {
  checkRange(options, 'a watch', WATCH);
}

export function checkLease(options: unknown): void {
  fieldsOf(options, 'a lease', LEASE);
}

export function checkLock(name: unknown, options: unknown = {}): void {
  if (typeof name !== 'string' || name === '')
    throw invalidArgument('expected the name of a lock to be a string that is not empty');
  fieldsOf(options, 'a lock', LOCK);
}

export function checkDeletion(range: unknown): void {
  if (!checkRange(range))
    throw invalidArgument("a deletion needs a prefix, from or to; all keys have the prefix ''");
  // On the wire an empty end means no end, so an empty variable would delete all keys.
  if ((range as { readonly to?: string | Uint8Array }).to?.length === 0)
    throw invalidArgument('the `to` of a deletion is empty; leave it out to delete up to the last key');
}

/** Throws `invalid_argument` unless it is a `TransactionPlan`. */
export function checkPlan(plan: unknown, depth = 1): void {
  if (depth > MAX_DEPTH)
    throw new SeaworthyError('transaction_too_large', `transactions are nested deeper than ${MAX_DEPTH}`);
  const parts = fieldsOf(plan, 'a transaction', TRANSACTION) as Record<string, unknown[] | undefined>;
  for (const condition of parts['if'] ?? []) {
    const given = fieldsOf(condition, 'a condition', CONDITION, 'of');
    if (ASPECT_NAMES.every((name) => given[name] === undefined))
      throw invalidArgument(`a condition needs one of ${ASPECT_NAMES.join(', ')}`);
  }
  for (const action of parts['then'] ?? []) checkAction(action, depth);
  for (const action of parts['else'] ?? []) checkAction(action, depth);
}

function checkAction(action: unknown, depth: number): void {
  const given = objectIn(action, 'an action');
  const known = ACTIONS.find(([name]) => name in given);
  if (known !== undefined) fieldsOf(given, known[0], known[1], known[0]);
  else if ('if' in given || 'then' in given || 'else' in given) checkPlan(given, depth + 1);
  else
    throw invalidArgument(
      `expected an action to have one of ${ACTIONS.map(([name]) => name).join(', ')}, or to be a transaction`,
    );
}
