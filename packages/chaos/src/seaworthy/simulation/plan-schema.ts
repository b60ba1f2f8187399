import { TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';
import { z } from 'zod';

import {
  chance,
  clusterPlan,
  ms,
  node,
  parsePlan,
  segmentBytes,
} from '../../simulator/engine/plan-schema.ts';
import type { Plan } from './plan.ts';

const limits = z.strictObject({
  segmentBytes,
  sessionTtlMs: z.number().int().min(1),
  maxSessions: z.number().int().min(1),
  maxSessionAnswers: z.number().int().min(1),
  maxSessionAnswerBytes: z.number().int().min(1).exactOptional(),
  maxAnswerMemoryBytes: z.number().int().min(1).exactOptional(),
  spareBytes: z.number().int().min(0),
  chunkBytes: z.number().int().min(1),
  historyMs: z.number().int().min(0).exactOptional(),
  historyBytes: z.number().int().min(0).exactOptional(),
});

const keysLoad = z.strictObject({
  clients: z.number().int().min(1).max(100),
  operationsPerSecond: z.number().positive().max(100_000),
  keys: z.number().int().min(2).max(1_000),
  bulk: chance,
  compaction: chance,
});

const transactionLoad = z.strictObject({
  model: z.enum(TRANSACTION_MODELS),
  clients: z.number().int().min(0).max(100),
  operationsPerSecond: z.number().positive().max(100_000),
  keys: z.number().int().min(1).max(1_000),
});

const load = z.strictObject({
  pipeline: z.number().int().min(1).max(1_000),
  peakEvery: z.number().int().min(1).exactOptional(),
  impatience: chance,
  valueBytes: z.number().int().min(0).max(1_000_000),
  operationsPerKey: z.number().int().min(1),
  checksRetries: z.boolean().exactOptional(),
});

const featureEvent = z.discriminatedUnion(
  'type',
  [
    z.strictObject({ type: z.enum(['backup', 'sample-backups']), atMs: ms }),
    z.strictObject({ type: z.literal('restore'), atMs: ms, forMs: ms, node }),
    z.strictObject({ type: z.literal('recover'), atMs: ms, forMs: ms, node, isRepeated: z.boolean() }),
    z.strictObject({ type: z.literal('delete-locks'), atMs: ms, share: chance }),
    z.strictObject({ type: z.enum(['revoke', 'grant']), atMs: ms }),
    z.strictObject({ type: z.enum(['quiet', 'wipe']), atMs: ms, forMs: ms }),
  ],
  { error: 'expected an event with a known "type"' },
);

const features = z.strictObject({
  nativeClients: z.number().int().min(1).max(100),
  etcdClients: z.number().int().min(0).max(100),
  endpoints: z.enum(['all', 'one', 'balancer']),
  hasAccessControl: z.boolean(),
  events: z.array(featureEvent).max(100_000),
});

const periods = z.array(z.strictObject({ atMs: ms, forMs: ms })).max(1_000);

const slowClients = z.strictObject({
  bitsPerSecond: z.number().min(64_000),
  roundTripMs: z.number().min(0).max(1_000),
  valueBytes: z.number().int().min(0).max(1_000_000),
  parallelCalls: z.number().int().min(0).max(100),
  waiters: z.number().int().min(0).max(10_000),
  cuts: periods,
});

const settings = z.strictObject({
  valueBytes: z.int().min(1),
  sessionTtlMs: z.int().min(1),
  maxSessions: z.int().min(1),
  maxSessionAnswers: z.int().min(1),
  // The model behind `accessLoad` does not track the size of answers, so this limit must stay high here. Only `limits`
  // may lower it.
  maxSessionAnswerBytes: z.int().min(1_000_000),
  historyMs: z.int().min(0).exactOptional(),
  historyBytes: z.int().min(0).exactOptional(),
  historyPoolBytes: z.int().min(0).exactOptional(),
  quotaBytes: z.int().min(0).exactOptional(),
  quotaCountsOverhead: z.boolean().exactOptional(),
  maxTransactionKeys: z.int().min(1).max(50_000).exactOptional(),
});

const accessEvent = z.discriminatedUnion(
  'type',
  [
    z.strictObject({ type: z.literal('backup'), atMs: ms }),
    z.strictObject({ type: z.literal('restore'), atMs: ms, forMs: ms, node }),
    z.strictObject({ type: z.literal('recover'), atMs: ms, forMs: ms, node, isRepeated: z.literal(false) }),
  ],
  { error: 'expected an event with a known "type"' },
);

const accessLoad = z.strictObject({
  rules: z.enum(['default', 'strict']).nullable(),
  settings: z.array(settings).min(1).max(9),
  keyBytes: z.int().min(8).max(1_000),
  capacities: z.strictObject({ names: z.int().min(1), alarms: z.int().min(1), leases: z.int().min(1) }),
  events: z.array(accessEvent).max(100_000),
});

const quietRequest = { afterMs: ms, node: z.enum(['leader', 'follower']) };
const quietWork = z.discriminatedUnion(
  'type',
  [
    z.strictObject({ type: z.enum(['put', 'get', 'get-during-pause', 'session']), ...quietRequest }),
    // The lease must last until its key is written.
    z.strictObject({ type: z.literal('lease'), ...quietRequest, ttlMs: z.int().min(50).max(3_600_000) }),
  ],
  { error: 'expected a request with a known "type"' },
);

const plan = clusterPlan
  .extend({
    limits: limits.exactOptional(),
    compareEveryMs: z.number().int().min(1).exactOptional(),
    scrubEveryMs: z.number().int().min(1).exactOptional(),
    load: load.exactOptional(),
    lostAnswers: periods.exactOptional(),
    hasAudits: z.boolean().exactOptional(),
    quietWork: z.array(quietWork).max(100_000).exactOptional(),
    trialSite: clusterPlan.shape.site,
    keysLoad: keysLoad.exactOptional(),
    transactionLoad: transactionLoad.exactOptional(),
    features: features.exactOptional(),
    slowClients: slowClients.exactOptional(),
    accessLoad: accessLoad.exactOptional(),
  })
  .refine((given) => given.accessLoad === undefined || (given.features ?? given.slowClients) === undefined, {
    path: ['accessLoad'],
    error: 'cannot be combined with "features" or "slowClients"',
  })
  .refine((given) => given.features === undefined || given.slowClients === undefined, {
    path: ['slowClients'],
    error: 'cannot be combined with "features"',
  }) satisfies z.ZodType<Plan>;

/**
 * Validates a plan from an external source, which `source` names. Throws a `bad_arguments` error that lists every
 * mistake.
 */
export function readPlan(given: unknown, source: string): Plan {
  return parsePlan<Plan>(plan, given, source);
}
