import { z } from '@hono/zod-openapi';
import {
  type KeyRange,
  MAX_ACTIONS,
  MAX_DEPTH,
  type PlainAction,
  type PlainTransaction,
  toTransaction,
  type Transaction,
} from '@seaworthy/client/wire';

import { ApiError } from './api-error.ts';
import { checked } from './input.ts';
import type { JsonDocument } from './json-document.ts';
import { refuseAll, refuseReversed } from './key-range.ts';
import type { Form } from './outcome-text.ts';
import { encoding } from './schemas.ts';
import type { Work } from './work.ts';

const whole = z.int().min(0);
const positive = z.int().min(1);
const text = z.string();
const previous = z
  .boolean()
  .optional()
  .openapi({ description: 'Return the previous state of the affected keys.' });

export const keys = z
  .union(
    [text, z.strictObject({ prefix: text }), z.strictObject({ from: text.optional(), to: text.optional() })],
    { error: 'expected a key, {"prefix"}, or {"from", "to"}' },
  )
  .openapi('Keys', {
    description: 'One key, all keys with `prefix`, or the range from `from` (inclusive) to `to` (exclusive).',
  });

const ASPECTS = ['value', 'exists', 'version', 'createRevision', 'modRevision', 'lease'] as const;

const condition = z
  .strictObject({
    of: keys,
    value: text.optional(),
    exists: z.boolean().optional(),
    version: whole.optional(),
    createRevision: whole.optional(),
    modRevision: whole.optional(),
    lease: whole.optional(),
    is: z.enum(['equal', 'notEqual', 'less', 'greater']).default('equal').openapi({
      description: 'The comparison operator: the stored value is on its left, the given one on its right.',
    }),
  })
  .refine(
    (given) => ASPECTS.some((name) => given[name] !== undefined),
    `expected one of ${ASPECTS.join(', ')}`,
  )
  .openapi('Condition', { description: 'True if the comparison holds for every key of `of`.' });

/**
 * The schemas of a transaction's actions. An object's type is determined by the first of these names that it has as a
 * field.
 */
const ACTIONS = {
  get: z.strictObject({
    get: keys,
    limit: positive.optional(),
    revision: whole.optional(),
    reverse: z.boolean().optional(),
    want: z.enum(['values', 'keys', 'count']).optional(),
  }),
  put: z.strictObject({ put: text, value: text, lease: positive.optional(), previous }),
  append: z.strictObject({ append: text, value: text, previous }),
  increment: z.strictObject({ increment: text, by: z.int().optional() }),
  delete: z
    .strictObject({ delete: keys, previous })
    .refine(
      (given) => typeof given.delete === 'string' || !('to' in given.delete) || given.delete.to !== '',
      '`to` is empty; leave it out to delete up to the last key',
    ),
  grant: z.strictObject({
    grant: positive.openapi({ description: 'Time to live in milliseconds.' }),
    lease: positive.optional(),
  }),
  renew: z.strictObject({ renew: positive }),
  revoke: z.strictObject({ revoke: positive }),
  lease: z.strictObject({ lease: positive, keys: z.boolean().optional() }),
  compact: z.strictObject({ compact: positive }),
} as const;
const NAMES = Object.keys(ACTIONS) as (keyof typeof ACTIONS)[];

/**
 * Only for the OpenAPI document. Validating a large transaction against this union would be slow and give
 * vague errors.
 */
const action: z.ZodType = z.union([...Object.values(ACTIONS), z.lazy(() => inner)]).openapi('Action');
const branches = {
  if: z.array(condition).optional(),
  then: z.array(action).optional(),
  else: z.array(action).optional(),
};
const inner: z.ZodType = z.strictObject(branches).openapi('InnerTransaction');
const encodings = {
  encoding: encoding.default('utf8').openapi({ description: 'Encoding of values, also in the response.' }),
  keyEncoding: encoding.default('utf8').openapi({ description: 'Encoding of keys, also in the response.' }),
};

export const transactionBody = z.strictObject({ ...encodings, ...branches }).openapi('Transaction', {
  example: {
    if: [{ of: 'stock', value: '3' }],
    then: [
      { put: 'stock', value: '2' },
      { put: 'order/1', value: 'paid' },
    ],
    else: [{ get: 'stock' }],
  },
});

const parts = z.array(z.unknown()).optional();
const shell = z.strictObject({ if: parts, then: parts, else: parts });
export const transactionShell = shell.extend(encodings);

/** Validates and converts a client's transaction. Throws {@link ApiError}. */
export function* readTransaction(
  document: JsonDocument,
  plain: Readonly<Record<string, unknown>>,
  form: Form,
): Work<Transaction> {
  const checkedPlain = yield* new Checker().transaction(plain, 'body', 1);
  const transaction = toTransaction(checkedPlain, {
    scope: NOTHING,
    key: (key) => document.bytesOf('a key', key, form.keyEncoding),
    value: (value) => document.bytesOf('value', value, form.encoding),
  });
  for (const range of rangesOf(transaction)) refuseReversed(range);
  return transaction;
}

const NOTHING = new Uint8Array(0);
/**
 * The throttle cost of validating one condition or action, which takes about as long as reading this many
 * bytes.
 */
const PART_BYTES = 1_024;
const PARTS_PER_TICK = 128;

class Checker {
  #count = 0;

  *transaction(plain: unknown, where: string, depth: number): Work<PlainTransaction<string>> {
    if (depth > MAX_DEPTH)
      throw new ApiError('transaction_too_large', `transactions are nested deeper than ${MAX_DEPTH}`);
    const { if: conditions = [], then = [], else: otherwise = [] } = checked(shell, plain, where);
    const checkedConditions: z.infer<typeof condition>[] = [];
    for (const [at, each] of conditions.entries()) {
      yield* this.#part();
      checkedConditions.push(checked(condition, each, `${where}: if: ${at}`));
    }
    return {
      if: checkedConditions,
      then: yield* this.#actions(then, `${where}: then`, depth),
      else: yield* this.#actions(otherwise, `${where}: else`, depth),
    };
  }

  *#actions(list: readonly unknown[], where: string, depth: number): Work<readonly PlainAction<string>[]> {
    const actions: PlainAction<string>[] = [];
    for (const [at, each] of list.entries()) {
      yield* this.#part();
      actions.push(yield* this.#action(each, `${where}: ${at}`, depth));
    }
    return actions;
  }

  *#action(plain: unknown, where: string, depth: number): Work<PlainAction<string>> {
    const given = typeof plain === 'object' && plain !== null ? plain : {};
    const name = NAMES.find((each) => Object.hasOwn(given, each));
    if (name !== undefined) return checked(ACTIONS[name], plain, where);
    if (['if', 'then', 'else'].some((each) => Object.hasOwn(given, each)))
      return yield* this.transaction(plain, where, depth + 1);
    throw new ApiError('invalid_request', `${where}: expected one of ${NAMES.join(', ')}, or a transaction`);
  }

  /**
   * Counts a condition or action. Fails as soon as the limit is exceeded, so no time is spent on the rest.
   */
  *#part(): Work<void> {
    if (++this.#count > MAX_ACTIONS)
      throw new ApiError(
        'transaction_too_large',
        `a transaction may have at most ${MAX_ACTIONS} conditions and actions`,
      );
    if (this.#count % PARTS_PER_TICK === 0) yield PARTS_PER_TICK * PART_BYTES;
  }
}

function* rangesOf({ if: comparisons, then, else: otherwise }: Transaction): Generator<KeyRange> {
  for (const { range } of comparisons) yield range;
  for (const each of [...then, ...otherwise]) {
    if (each.do === 'choose') yield* rangesOf(each);
    if (each.do === 'delete') refuseAll(each.range);
    if ('range' in each) yield each.range;
  }
}
