import { MAX_DEPTH, type PlainTransaction } from '../../wire/index.ts';
import { UsageError } from '../io.ts';

type JsonFields = Readonly<Record<string, unknown>>;
/** Checks a value; `at` is where it stands, such as `then[0].value`. */
type Check = (value: unknown, at: string, depth: number) => void;

const text: Check = (value, at) => {
  if (typeof value !== 'string') throw wrong(at, 'a string', value);
};
const key: Check = (value, at) => {
  if (typeof value !== 'string' || value === '') throw wrong(at, 'a key, a string that is not empty', value);
};
const flag: Check = (value, at) => {
  if (typeof value !== 'boolean') throw wrong(at, 'true or false', value);
};
const whole: Check = (value, at) => {
  if (!Number.isSafeInteger(value) || Number(value) < 0) throw wrong(at, 'a whole number from 0', value);
};
const positive: Check = (value, at) => {
  if (!Number.isSafeInteger(value) || Number(value) < 1) throw wrong(at, 'a whole number from 1', value);
};
const integer: Check = (value, at) => {
  if (!Number.isSafeInteger(value)) throw wrong(at, 'a whole number', value);
};
const keys: Check = (value, at) => {
  if (typeof value === 'string') {
    key(value, at, 0);
    return;
  }
  const range = fieldsOf(value, at, 'a key, {"prefix": …} or {"from": …, "to": …}');
  checkFields(range, at, 'prefix' in range ? { prefix: text } : { from: text, to: text });
};

function oneOf(...choices: readonly string[]): Check {
  return (value, at) => {
    if (!choices.includes(value as string)) throw wrong(at, choices.join(', '), value);
  };
}

const ASPECTS = { value: text, version: whole, createRevision: whole, modRevision: whole, lease: whole };
const CONDITION = {
  of: keys,
  exists: flag,
  ...ASPECTS,
  is: oneOf('equal', 'notEqual', 'less', 'greater'),
};

/** What may stand beside the field that says what an action does; the first is that field. */
const ACTIONS: readonly (readonly [string, Readonly<Record<string, Check>>])[] = [
  [
    'get',
    { get: keys, limit: whole, revision: whole, reverse: flag, want: oneOf('values', 'keys', 'count') },
  ],
  ['put', { put: key, value: text, lease: whole, previous: flag }],
  ['append', { append: key, value: text, previous: flag }],
  ['increment', { increment: key, by: integer }],
  ['delete', { delete: keys, previous: flag }],
  ['grant', { grant: positive, lease: whole }],
  ['renew', { renew: positive }],
  ['revoke', { revoke: positive }],
  ['lease', { lease: positive, keys: flag }],
  ['compact', { compact: positive }],
];

/** Reads a transaction in JSON. Throws a {@link UsageError} that names the place of the first mistake. */
export function readTransaction(json: string): PlainTransaction<string> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch (error) {
    if (json.trim() === '') throw new UsageError('expected a transaction in JSON, got nothing');
    throw new UsageError(`the transaction is not valid JSON: ${(error as Error).message}`);
  }
  checkTransaction(parsed, '', 1);
  return parsed as PlainTransaction<string>;
}

function checkTransaction(value: unknown, at: string, depth: number): void {
  if (depth > MAX_DEPTH) throw new UsageError(`${at}: transactions are nested deeper than ${MAX_DEPTH}`);
  const fields = fieldsOf(value, at, 'an object with "if", "then" and "else"');
  const actions = listOf(checkAction);
  checkFields(fields, at, { if: listOf(checkCondition), then: actions, else: actions }, depth);
}

function checkCondition(value: unknown, at: string): void {
  const fields = fieldsOf(value, at, 'a condition such as {"of": "key", "value": "1"}');
  checkFields(fields, at, CONDITION);
  if (!('of' in fields)) throw new UsageError(`${at}: "of" is missing, the key that the condition is about`);
  const isCompared = Object.keys(ASPECTS).some((aspect) => aspect in fields);
  if (!isCompared && ('is' in fields || !('exists' in fields)))
    throw new UsageError(`${at}: expected one of ${Object.keys(ASPECTS).join(', ')}, or exists`);
}

function checkAction(value: unknown, at: string, depth: number): void {
  const fields = fieldsOf(value, at, 'an action such as {"put": "key", "value": "1"}');
  const [name, checks] = ACTIONS.find(([each]) => each in fields) ?? [];
  if (checks !== undefined) {
    checkFields(fields, at, checks);
    if ((name === 'put' || name === 'append') && !('value' in fields))
      throw new UsageError(`${at}: "value" is missing`);
    return;
  }
  if (!['if', 'then', 'else'].some((each) => each in fields)) {
    const names = ACTIONS.map(([each]) => each).join(', ');
    throw new UsageError(`${at}: expected one of ${names}, or a transaction with "then" and "else"`);
  }
  checkTransaction(value, at, depth + 1);
}

function listOf(check: Check): Check {
  return (value, at, depth) => {
    if (!Array.isArray(value)) throw wrong(at, 'a list', value);
    for (const [place, each] of value.entries()) check(each, `${at}[${place}]`, depth);
  };
}

function checkFields(
  fields: JsonFields,
  at: string,
  checks: Readonly<Record<string, Check>>,
  depth = 0,
): void {
  for (const [name, value] of Object.entries(fields)) {
    const check = Object.hasOwn(checks, name) ? checks[name] : undefined;
    const place = at === '' ? name : `${at}.${name}`;
    if (check === undefined)
      throw new UsageError(`${place}: unknown field; expected ${Object.keys(checks).join(', ')}`);
    check(value, place, depth);
  }
}

function fieldsOf(value: unknown, at: string, expected: string): JsonFields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw wrong(at, expected, value);
  return value as JsonFields;
}

const SHOWN = 60;

function wrong(at: string, expected: string, got: unknown): UsageError {
  const json = JSON.stringify(got);
  const shown = json.length > SHOWN ? `${json.slice(0, SHOWN)}…` : json;
  return new UsageError(`${at === '' ? 'the transaction' : at}: expected ${expected}, got ${shown}`);
}
