import {
  checkFields,
  shape,
  TransactionValidator,
  type Check,
  type Path,
  type Violation,
} from '../../keys/transaction-validator.ts';
import { MAX_DEPTH, type PlainTransaction } from '../../wire/index.ts';
import { UsageError } from '../io.ts';

/** Characters of an invalid value that an error message quotes. */
const MAX_QUOTED = 60;

const EXAMPLES: Readonly<Record<string, string>> = {
  'a transaction': 'an object with "if", "then" and "else"',
  'a condition': 'a condition such as {"of": "key", "value": "1"}',
  'an action': 'an action such as {"put": "key", "value": "1"}',
  'a range': 'a key, {"prefix": …} or {"from": …, "to": …}',
};

const text = expecting('a string', (value) => typeof value === 'string');
const key = expecting(
  'a key, a string that is not empty',
  (value) => typeof value === 'string' && value !== '',
);
const PREFIX = shape({ prefix: text });
const BOUNDS = shape({ from: text, to: text });

const keys: Check = (value, path) => {
  if (typeof value === 'string') key(value, path);
  else checkFields(value, 'a range', 'prefix' in Object(value) ? PREFIX : BOUNDS, path, errorFor);
};

const validator = new TransactionValidator({
  key,
  value: text,
  keys,
  deletion: keys,
  flag: expecting('true or false', (value) => typeof value === 'boolean'),
  whole: expecting('a whole number from 0', (value) => Number.isSafeInteger(value) && Number(value) >= 0),
  positive: expecting('a whole number from 1', (value) => Number.isSafeInteger(value) && Number(value) >= 1),
  integer: expecting('a whole number', Number.isSafeInteger),
  list: expecting('a list', Array.isArray),
  oneOf: (...choices) => expecting(choices.join(', '), (value) => choices.includes(value as string)),
  errorFor,
  isStrict: true,
});

/** Parses a transaction in JSON. Throws a {@link UsageError} with the path of the first mistake, such as `then[0].value`. */
export function readTransaction(json: string): PlainTransaction<string> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch (error) {
    if (json.trim() === '') throw new UsageError('expected a transaction in JSON, got nothing');
    throw new UsageError(`the transaction is not valid JSON: ${(error as Error).message}`);
  }
  validator.check(parsed);
  return parsed as PlainTransaction<string>;
}

function expecting(expected: string, holds: (value: unknown) => boolean): Check {
  return (value, path) => {
    if (!holds(value)) throw errorAt(path, mismatch(expected, value));
  };
}

function errorFor(violation: Violation, path: Path): UsageError {
  return errorAt(path, messageFor(violation));
}

function messageFor(violation: Violation): string {
  switch (violation.kind) {
    case 'not-an-object':
      return mismatch(EXAMPLES[violation.what] ?? violation.what, violation.value);
    case 'unknown-field':
      return `unknown field; expected ${violation.known.join(', ')}`;
    case 'missing-field':
      return `"${violation.name}" is missing${violation.name === 'of' ? ', the key that the condition is about' : ''}`;
    case 'empty-condition':
      return `expected one of ${violation.known.filter((name) => name !== 'exists').join(', ')}, or exists`;
    case 'unknown-action':
      return `expected one of ${violation.known.join(', ')}, or a transaction with "then" and "else"`;
    case 'too-deep':
      return `transactions are nested deeper than ${MAX_DEPTH}`;
  }
}

function mismatch(expected: string, got: unknown): string {
  const json = JSON.stringify(got);
  return `expected ${expected}, got ${json.length > MAX_QUOTED ? `${json.slice(0, MAX_QUOTED)}…` : json}`;
}

function errorAt(path: Path, message: string): UsageError {
  const steps = path.map((step, index) =>
    typeof step === 'number' ? `[${step}]` : index === 0 ? step : `.${step}`,
  );
  return new UsageError(`${path.length === 0 ? 'the transaction' : steps.join('')}: ${message}`);
}
