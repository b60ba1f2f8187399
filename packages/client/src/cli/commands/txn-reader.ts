import type { Bytes } from '../../keys/bytes.ts';
import {
  checkFields,
  shape,
  TransactionValidator,
  type Check,
  type Path,
  type Violation,
} from '../../keys/transaction-validator.ts';
import { MAX_DEPTH, type PlainTransaction } from '../../wire/index.ts';
import { bytesOf, jsonEncodingOf, type JsonEncoding } from '../input/json-bytes.ts';
import { isJsonObject, JsonReader, type JsonObject } from '../input/json-reader.ts';
import { UsageError } from '../io.ts';

/** The maximum number of characters of an invalid value that an error message quotes. */
const MAX_QUOTED = 60;

const EXAMPLES: Readonly<Record<string, string>> = {
  'a transaction': 'an object with "if", "then" and "else"',
  'a condition': 'a condition such as {"of": "key", "value": "1"}',
  'an action': 'an action such as {"put": "key", "value": "1"}',
  'a range': 'a key, {"prefix": …} or {"from": …, "to": …}',
};

/** The fields whose strings are keys. */
const KEY_FIELDS = ['of', 'get', 'put', 'append', 'increment', 'delete', 'prefix', 'from', 'to'];

/** A mistake at a path of the transaction. */
class PathError extends UsageError {
  readonly path: Path;

  constructor(path: Path, message: string) {
    super(`${formatPath(path)}: ${message}`);
    this.path = [...path];
  }
}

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

/**
 * Parses a transaction in JSON, as text or UTF-8. Throws a {@link UsageError} with the line and the
 * path of the first mistake, such as `then[0].value`.
 */
export function readTransaction(json: string | Buffer): PlainTransaction<Bytes> {
  const reader = new JsonReader(Buffer.from(json), { exactNumbers: true });
  if (!reader.hasMore()) throw new UsageError('expected a transaction in JSON, got nothing');
  const root = reader.read();
  if (reader.hasMore()) throw new UsageError(`line ${reader.line}: expected the end of the transaction`);
  try {
    return planOf(root);
  } catch (error) {
    if (!(error instanceof PathError)) throw error;
    let [value, line] = [root, reader.lineOf(root) ?? reader.line];
    for (const step of error.path) {
      value = (value as JsonObject | undefined)?.[step];
      line = reader.lineOf(value) ?? line;
    }
    throw new UsageError(`${error.message}; see line ${line}`);
  }
}

function planOf(root: unknown): PlainTransaction<Bytes> {
  if (!isJsonObject(root)) throw errorFor({ kind: 'not-an-object', what: 'a transaction', value: root }, []);
  const { encoding, keyEncoding, ...plan } = root;
  const values = jsonEncodingOf(encoding, 'encoding');
  const keys = jsonEncodingOf(keyEncoding, 'keyEncoding');
  validator.check(plan);
  return decoded(plan, [], { keys, values }) as PlainTransaction<Bytes>;
}

/** Returns a part of a valid transaction with its base64 strings decoded to bytes. */
function decoded(part: unknown, path: Path, form: Record<'keys' | 'values', JsonEncoding>): unknown {
  if (Array.isArray(part)) return part.map((each, index) => decoded(each, [...path, index], form));
  if (isJsonObject(part))
    return Object.fromEntries(
      Object.entries(part).map(([name, each]) => [name, decoded(each, [...path, name], form)]),
    );
  const name = String(path.at(-1));
  const encoding = name === 'value' ? form.values : KEY_FIELDS.includes(name) ? form.keys : 'utf8';
  if (typeof part !== 'string' || encoding === 'utf8') return part;
  try {
    return bytesOf(part, encoding, name);
  } catch {
    throw new PathError(path, mismatch('base64', part));
  }
}

function expecting(expected: string, holds: (value: unknown) => boolean): Check {
  return (value, path) => {
    if (!holds(value)) throw new PathError(path, mismatch(expected, value));
  };
}

function errorFor(violation: Violation, path: Path): UsageError {
  return new PathError(path, messageFor(violation));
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

function formatPath(path: Path): string {
  const steps = path.map((step, index) =>
    typeof step === 'number' ? `[${step}]` : index === 0 ? step : `.${step}`,
  );
  return path.length === 0 ? 'the transaction' : steps.join('');
}
