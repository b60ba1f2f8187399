import { z } from 'zod';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { KeysRequest } from '../../runner/history/keys.ts';
import type { Completion, KeysInvocation } from '../../runner/history/recorder.ts';
import { mistake } from '../../runner/run/load/completion-validator.ts';

const number = z.number();
const text = z.string();

const item = z.object({
  key: text,
  value: text,
  createRevision: number,
  modRevision: number,
  version: number,
  lease: number,
});

const partResult: z.ZodType = z.discriminatedUnion('did', [
  z.object({ did: z.literal('get'), items: z.array(item), count: number, more: z.boolean() }),
  z.object({ did: z.literal(['put', 'append']), previous: item.nullable() }),
  z.object({ did: z.literal('add'), value: number }),
  z.object({ did: z.literal('delete'), deleted: number, previous: z.array(item) }),
  z.object({ did: z.literal('choose'), succeeded: z.boolean(), results: z.array(z.lazy(() => partResult)) }),
  z.object({ did: z.literal('lease'), lease: number, ttlMs: number, keys: z.array(text) }),
  z.object({ did: z.literal('leases'), leases: z.array(number) }),
  z.object({ did: z.literal('compact'), revision: number }),
]);

const transaction = z.object({
  did: z.literal('txn'),
  succeeded: z.boolean(),
  revision: number.optional(),
  results: z.array(partResult),
});

const changes = z.array(item.extend({ previous: item.nullable() }));

/** The `KeysAnswer` that belongs to each kind of `KeysRequest`. */
const ANSWER_SCHEMAS: Readonly<Record<KeysRequest['do'], z.ZodType>> = {
  txn: transaction,
  read: transaction,
  move: transaction,
  watch: z.object({
    did: z.literal('watch'),
    told: z.array(z.object({ revision: number, changes })),
    through: number,
  }),
  lock: z.object({ did: z.literal('lock'), key: text, token: number }),
  unlock: z.object({ did: z.literal('unlock') }),
};

/**
 * Validates the answer in the client's result, `returned`, and adds it to the `common` fields of the completion. Throws
 * `bad_client`.
 */
export function validateAnswer(
  invocation: KeysInvocation,
  common: Completion,
  returned: unknown,
): KeysCompletion {
  const { answer, since } = returned as KeysCompletion;
  if (common.type !== 'ok') return { ...common, ...(typeof since === 'number' ? { since } : {}) };
  const [issue] = ANSWER_SCHEMAS[invocation.request.do].safeParse(answer).error?.issues ?? [];
  if (issue === undefined && answer !== undefined) return { ...common, answer };
  const field = ['answer', ...(issue?.path ?? [])].join('.');
  throw mistake(invocation, field, `a value that fits the type KeysAnswer (${issue?.message})`, answer);
}
