import { z } from '@hono/zod-openapi';

import { consistency, encoding } from '../shared/schemas.ts';
import { keyState, positive, revision, writeAnswer } from './schemas.ts';

/**
 * `WRITE_ERRORS` lists the error codes common to all writes. `BODY_ERRORS` lists those common to all requests with a
 * body.
 */
export const WRITE_ERRORS = [
  'not_leader',
  'session_expired',
  'transaction_too_large',
  'upgrade_incomplete',
  'outcome_unknown',
] as const;
export const BODY_ERRORS = ['frame_too_large', 'unsupported_media_type'] as const;

const bytes = (description: string) =>
  z
    .string()
    .optional()
    .openapi({ description: `${description} Percent-encoded; %FF is one byte.` });

const flag = z
  .enum(['true', 'false'])
  .default('false')
  .transform((value) => value === 'true')
  .openapi({ type: 'boolean', default: false });

const range = {
  prefix: bytes('Only keys that begin with this.'),
  from: bytes('Only this key and those after it.'),
  to: bytes('Only keys before this one.'),
};

export const deleteQuery = z.strictObject(range);

export const listQuery = z.strictObject({
  ...range,
  limit: positive
    .optional()
    .openapi({ description: 'Maximum number of keys. A page that reaches the size limit has fewer.' }),
  reverse: flag.openapi({ description: 'List the keys in descending order.' }),
  keysOnly: flag.openapi({ description: 'Omit the values.' }),
  count: flag.openapi({ description: 'Return only the number of keys in the range.' }),
  revision: positive
    .optional()
    .openapi({ description: 'The keys as they were at this revision of the store.' }),
  encoding: encoding.default('utf8').openapi({ description: 'Encoding of the values.' }),
  consistency,
});

export const watchQuery = z.strictObject({
  key: bytes('Only this key.'),
  ...range,
  since: positive.optional().openapi({
    description:
      'First revision to report. Default: changes after the request. `Last-Event-ID` overrides it.',
  }),
  previous: flag.openapi({ description: 'Include the state of the key before each change.' }),
  only: z.enum(['puts', 'deletes']).optional(),
  encoding: encoding.default('utf8').openapi({ description: 'Encoding of the values.' }),
});

export const keyItem = keyState
  .extend({
    key: z.string(),
    keyEncoding: z
      .enum(['base64'])
      .optional()
      .openapi({ description: 'Present if the key is not valid UTF-8.' }),
    lease: z
      .int()
      .min(1)
      .optional()
      .openapi({ description: 'The lease that the key is attached to, if any.' }),
  })
  .openapi('KeyItem');

export const listAnswer = z
  .object({
    revision: revision.openapi({ description: 'The revision of the store that was read.' }),
    count: z
      .int()
      .min(0)
      .optional()
      .openapi({ description: 'With `count=true`, replaces `items` and `next`.' }),
    items: z.array(keyItem).optional(),
    next: z
      .string()
      .nullable()
      .optional()
      .openapi({ description: 'Path and query of the next page, at the same revision; null at the end.' }),
  })
  .openapi('KeyList', {
    example: { revision: 7, items: [], next: '/v1/kv?prefix=user/&from=user/500&revision=7' },
  });

export const deleteAnswer = writeAnswer.extend({ deleted: z.int().min(0) }).openapi('DeleteAnswer');

export const transactionAnswer = z
  .object({
    succeeded: z
      .boolean()
      .openapi({ description: 'True if all conditions held and `then` ran; false if `else` ran.' }),
    revision,
    results: z
      .array(z.looseObject({ did: z.string() }))
      .openapi({ description: 'The result of each action, in order.' }),
  })
  .openapi('TransactionAnswer');

export const leaseParameters = z.object({
  lease: z.string().openapi({ param: { name: 'lease', in: 'path' }, type: 'integer' }),
});

export const leaseBody = z
  .strictObject({
    ttlMs: z
      .int()
      .min(1)
      .openapi({ description: 'The lease expires unless it is renewed within this time.' }),
    lease: z
      .int()
      .min(1)
      .optional()
      .openapi({ description: 'The id of the lease. Default: the store chooses one.' }),
  })
  .openapi('NewLease', { example: { ttlMs: 30_000 } });

export const leaseQuery = z.strictObject({
  keys: flag.openapi({ description: 'Include the keys attached to the lease.' }),
});

export const leaseAnswer = z
  .object({
    lease: z.int().min(1),
    ttlMs: z.int(),
    leftMs: z.int().openapi({ description: 'Time until the lease expires.' }),
    revision,
    keys: z.array(z.string()).optional(),
    keyEncoding: z.enum(['base64']).optional(),
  })
  .openapi('Lease');

export const leaseList = z.object({ leases: z.array(z.int()), revision }).openapi('Leases');

export const compactBody = z
  .strictObject({
    revision: z.int().min(1).openapi({ description: 'The first revision that stays readable.' }),
  })
  .openapi('Compaction');

export const compactAnswer = writeAnswer.extend({ since: revision }).openapi('CompactionAnswer');

/** The data of a watch event. */
export const watchEvent = z
  .object({
    revision,
    changes: z.array(
      keyItem.partial().extend({
        type: z.enum(['put', 'delete']),
        key: z.string(),
        previous: keyItem.nullable().optional(),
      }),
    ),
  })
  .openapi('Changes');
