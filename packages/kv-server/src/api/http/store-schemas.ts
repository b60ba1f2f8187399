import { z } from '@hono/zod-openapi';

import { consistency, encoding } from '../shared/schemas.ts';
import { keyState, positive, revision, writeAnswer } from './schemas.ts';

/** Errors of everything that writes, and of what has a body. */
export const OF_WRITES = [
  'not_leader',
  'session_expired',
  'transaction_too_large',
  'upgrade_incomplete',
  'outcome_unknown',
] as const;
export const OF_BODIES = ['frame_too_large', 'unsupported_media_type'] as const;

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
  limit: positive.optional().openapi({ description: 'Maximum number of keys. Long pages end earlier.' }),
  reverse: flag.openapi({ description: 'The last key first.' }),
  keysOnly: flag.openapi({ description: 'Without values.' }),
  count: flag.openapi({ description: 'Only the number of all keys in the range.' }),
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
  previous: flag.openapi({ description: 'With the key as it was before each change.' }),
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
    lease: z.int().min(1).optional().openapi({ description: 'The lease that the key ends with, if any.' }),
  })
  .openapi('KeyItem');

export const listAnswer = z
  .object({
    revision: revision.openapi({ description: 'The revision of the store that was read.' }),
    count: z.int().min(0).optional().openapi({ description: 'With `count=true`, instead of the rest.' }),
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
      .openapi({ description: 'All conditions held and `then` was done; false: `else` was.' }),
    revision,
    results: z
      .array(z.looseObject({ did: z.string() }))
      .openapi({ description: 'What each action came to, in their order.' }),
  })
  .openapi('TransactionAnswer');

export const leaseParameters = z.object({
  lease: z.string().openapi({ param: { name: 'lease', in: 'path' }, type: 'integer' }),
});

export const leaseBody = z
  .strictObject({
    ttlMs: z.int().min(1).openapi({ description: 'The lease ends if it is not renewed for so long.' }),
    lease: z.int().min(1).optional().openapi({ description: 'Its number. Default: the store chooses one.' }),
  })
  .openapi('NewLease', { example: { ttlMs: 30_000 } });

export const leaseQuery = z.strictObject({ keys: flag.openapi({ description: 'With its keys.' }) });

export const leaseAnswer = z
  .object({
    lease: z.int().min(1),
    ttlMs: z.int(),
    leftMs: z.int().openapi({ description: 'Time until it ends.' }),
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

/** The data of an event of a watch. */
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
