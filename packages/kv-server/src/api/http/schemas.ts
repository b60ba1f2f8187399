import { type RouteConfig, z } from '@hono/zod-openapi';
import { ERROR_CODES } from '@seaworthy/client/wire';

import { API_ERROR_CODES } from '../shared/api-error.ts';
import { consistency, encoding } from '../shared/schemas.ts';

export const revision = z.int().min(0);

export const keyParameters = z.object({
  key: z.string().openapi({
    param: { name: 'key', in: 'path' },
    description:
      'The key, percent-encoded; %FF is one byte. A slash may stay as it is, except before a final append, cas or increment and beside a segment . or .., where it is %2F.',
  }),
});

const number = (maximum: number) =>
  z
    .string()
    .regex(/^\d{1,16}$/, 'expected a whole number')
    .transform(Number)
    .refine((value) => value <= maximum, `expected at most ${maximum}`)
    .openapi({ type: 'integer', minimum: 0, maximum });
const UINT32_MAX = 4_294_967_295;
/** A positive integer, given as text. */
export const positive = number(Number.MAX_SAFE_INTEGER).refine((value) => value > 0, 'expected at least 1');

export const getQuery = z.strictObject({
  consistency,
  encoding: encoding.default('utf8').openapi({ description: 'Encoding of the value in JSON.' }),
  revision: positive.optional().openapi({ description: 'The key as it was at this revision of the store.' }),
});

export const putQuery = z.object({
  lease: positive.optional().openapi({ description: 'The key is deleted when this lease ends.' }),
});

/**
 * Headers that put a write in a session, which makes retries safe. Without them, a write whose response is
 * lost has an unknown outcome.
 */
export const sessionHeaders = z.object({
  'seaworthy-session': number(Number.MAX_SAFE_INTEGER).optional(),
  'seaworthy-sequence': number(UINT32_MAX).optional(),
  'seaworthy-floor': number(UINT32_MAX).optional(),
});

export const conditionHeaders = z.object({
  'if-match': z.string().optional().openapi({
    description: '`*` (the key exists) or ETags, which are quoted revisions: `"12"`. Else 412.',
  }),
  'if-none-match': z.string().optional().openapi({
    description: '`*` (the key does not exist) or ETags that it must not have. Else 412, or 304 for a read.',
  }),
});

export const writeHeaders = sessionHeaders.extend(conditionHeaders.shape);

export const putBody = z
  .strictObject({ value: z.string(), encoding: encoding.default('utf8') })
  .openapi('Value', { example: { value: 'hello' } });

export const casBody = z
  .strictObject({
    expected: z
      .string()
      .nullable()
      .openapi({ description: 'The expected current value; null: the key must not exist.' }),
    value: z.string(),
    encoding: encoding.default('utf8').openapi({ description: 'Encoding of both values.' }),
  })
  .openapi('CompareAndSet', { example: { expected: 'hello', value: 'goodbye' } });

export const keyState = z
  .object({
    value: z.string(),
    encoding: encoding.openapi({ description: 'base64 if the value is not valid UTF-8.' }),
    createRevision: revision,
    modRevision: revision,
    version: z.int().min(1),
  })
  .openapi('KeyState');

export const getAnswer = keyState
  .extend({ revision: revision.openapi({ description: 'Revision of the store at the time of the read.' }) })
  .openapi('GetAnswer');

export const writeAnswer = z
  .object({
    succeeded: z.boolean().openapi({
      description: 'delete: whether the key existed. cas: whether the value matched. Otherwise true.',
    }),
    revision,
  })
  .openapi('WriteAnswer');

export const casAnswer = writeAnswer
  .extend({
    current: keyState.nullable().optional().openapi({ description: 'After a mismatch: the current key.' }),
  })
  .openapi('CompareAndSetAnswer');

export const incrementBody = z
  .strictObject({ by: z.int().default(1).openapi({ description: 'May be negative.' }) })
  .openapi('Increment', { example: { by: 5 } });

export const incrementAnswer = writeAnswer.extend({ value: z.int() }).openapi('IncrementAnswer');

export const sessionAnswer = z.object({ session: z.int().min(1), revision }).openapi('SessionAnswer');

export const errorBody = z
  .object({
    error: z.string().openapi({ description: 'Human-readable message.' }),
    code: z
      .enum([...ERROR_CODES, ...API_ERROR_CODES])
      .openapi({ description: 'Stable error code for programs.' }),
    retryable: z
      .boolean()
      .openapi({ description: 'The request had no effect and may succeed later or on another node.' }),
    leader: z.string().nullable().optional(),
    leaderUrl: z.string().nullable().optional(),
    since: revision
      .optional()
      .openapi({ description: 'With `compacted`: the first revision that can still be read.' }),
  })
  .openapi('Error');

/** The response with which a follower redirects a client to the leader. */
export const NOT_LEADER: RouteConfig['responses'] = {
  307: {
    description:
      'Another node is the leader; see Location. Only for a request with the header `Seaworthy-Pass-On: false`. ' +
      'A follower forwards other writes to the leader.',
    content: { 'application/json': { schema: errorBody } },
  },
};

const check = z.object({ name: z.string(), ok: z.boolean(), detail: z.string() });

export const readinessAnswer = z
  .object({
    ready: z.boolean(),
    checks: z.array(check).optional(),
    conditions: z
      .array(check)
      .optional()
      .openapi({ description: 'Conditions that need attention but do not affect readiness.' }),
  })
  .openapi('Readiness');

/** The success response of a route that needs the leader, together with the redirect. */
export function ok(schema: z.ZodType, description: string, status = 200): RouteConfig['responses'] {
  return { [status]: { description, content: { 'application/json': { schema } } }, ...NOT_LEADER };
}

export function jsonBody(schema: z.ZodType): {
  required: boolean;
  content: { 'application/json': { schema: z.ZodType } };
} {
  return { required: true, content: { 'application/json': { schema } } };
}
