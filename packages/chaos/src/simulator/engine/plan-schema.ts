import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { DISK_PARTS, MOMENTS, type ClusterPlan } from './plan.ts';

export const chance = z.number().min(0).max(1);
export const ms = z.number().min(0).max(86_400_000);
export const node = z.number().int().min(1).max(20);
export const segmentBytes = z.number().int().min(4_096).max(1_073_741_824);
const target = z.union([node, z.enum(['leader', 'follower', 'lagging', 'random', 'here', 'newcomers'])], {
  error: 'expected the number of a node, leader, follower, lagging, random, here or newcomers',
});
const common = { atMs: ms, when: z.enum(MOMENTS).exactOptional() };
const lasting = { ...common, forMs: ms };

const fault = z.discriminatedUnion(
  'type',
  [
    z.strictObject({
      type: z.literal('partition'),
      ...lasting,
      isolate: z.array(target),
      direction: z.enum(['both', 'in', 'out']),
    }),
    z.strictObject({
      type: z.literal('crash'),
      ...lasting,
      nodes: z.array(target),
      survival: chance.nullable(),
    }),
    z.strictObject({ type: z.literal('pause'), ...lasting, node: target }),
    z.strictObject({
      type: z.literal('clock-rate'),
      ...lasting,
      node: target,
      rate: z.number().positive().max(100),
    }),
    z.strictObject({ type: z.literal('clock-jump'), ...common, node: target, byMs: z.number() }),
    z.strictObject({
      type: z.literal('slow-disk'),
      ...lasting,
      node: target,
      factor: z.number().positive().max(1e6),
    }),
    z.strictObject({ type: z.literal('disk-full'), ...lasting, node: target }),
    z.strictObject({ type: z.literal('sync-failure'), ...common, node: target }),
    z.strictObject({
      type: z.literal('bit-rot'),
      ...common,
      node: target,
      where: z.enum(DISK_PARTS).exactOptional(),
    }),
    z.strictObject({
      type: z.enum(['torn-write', 'misdirected-write']),
      ...common,
      node: target,
    }),
    z.strictObject({ type: z.literal('transfer'), ...common, to: target }),
    z.strictObject({ type: z.literal('snapshot'), ...common, node: target }),
    z.strictObject({
      type: z.literal('membership'),
      ...common,
      add: z.array(node),
      addLearners: z.array(node),
      remove: z.array(target),
    }),
    z.strictObject({ type: z.literal('emptied-disk'), ...lasting, nodes: z.array(target) }),
    z.strictObject({ type: z.literal('old-disk'), ...lasting, node: target, copiedMs: ms }),
    z.strictObject({ type: z.literal('copied-disk'), ...lasting, node: target }),
    z.strictObject({
      type: z.literal('wrong-list'),
      ...lasting,
      node: target,
      list: z.enum(['none', 'old', 'strange']),
    }),
    z.strictObject({
      type: z.literal('join'),
      ...common,
      node,
      as: z.enum(['voter', 'learner']),
      invited: z.boolean(),
      replaces: target.nullable(),
    }),
    z.strictObject({
      type: z.literal('member'),
      ...common,
      change: z.enum(['remove', 'promote', 'lead']),
      member: target,
    }),
  ],
  { error: 'expected a fault with a known "type"' },
);

/** The schema of a stored plan. Code that uses the simulator extends it with its own fields. */
export const clusterPlan = z.strictObject({
  seed: z.number().int().min(0).max(4_294_967_295),
  durationMs: z.number().min(1).max(86_400_000),
  size: z.number().int().min(1).max(9),
  spares: z.number().int().min(0).max(9),
  link: z.strictObject({
    minDelayMs: ms,
    maxDelayMs: ms,
    loss: chance,
    duplication: chance,
    reordering: chance,
  }),
  site: z.strictObject({ regions: node, roundTripMs: ms, syncMs: ms }).exactOptional(),
  electionTimeoutMs: z.number().min(10).max(60_000),
  heartbeatMs: z.number().min(1).max(60_000),
  snapshotEveryEntries: z.number().int().min(1),
  keepEntries: z.number().int().min(0),
  maxAppendBytes: z.number().int().min(1),
  clients: z.number().int().min(1).max(1_000),
  operationsPerSecond: z.number().positive().max(100_000),
  keys: z.number().int().min(1).max(1_000),
  leaseDrift: z.number().min(0).max(1).nullable(),
  forwardProposals: z.boolean(),
  maxLogMemoryBytes: z.number().int().min(0),
  faults: z.array(fault).max(100_000),
  changedBy: z.enum(['programs', 'operators']).exactOptional(),
  byName: z.boolean().exactOptional(),
  limits: z.strictObject({ segmentBytes }).exactOptional(),
  diskReadMs: ms.exactOptional(),
  lulls: z.number().min(1).max(1_000).exactOptional(),
  hasConnections: z.boolean().exactOptional(),
}) satisfies z.ZodType<ClusterPlan>;

/**
 * Validates a plan from an external source, which `source` names. Throws a `bad_arguments` error that lists every
 * mistake.
 */
export function parsePlan<Plan>(schema: z.ZodType<Plan>, given: unknown, source: string): Plan {
  const parsed = schema.safeParse(upgradePlan(given, source));
  if (parsed.success) return parsed.data;
  const lines = parsed.error.issues.map(
    ({ path, message }) => `${source}: ${path.length === 0 ? '' : `${path.join('.')}: `}${message}`,
  );
  throw new ChaosError('bad_arguments', lines.join('\n'));
}

/** A stored plan may have the field `isOld`, which made the founding nodes run without membership data. */
function upgradePlan(given: unknown, source: string): unknown {
  if (typeof given !== 'object' || given === null || !('isOld' in given)) return given;
  const { isOld, ...plan } = given;
  if (isOld === false) return plan;
  throw new ChaosError(
    'bad_arguments',
    `${source}: isOld: the simulator no longer has old nodes. Remove "isOld" and the faults of the type "upgrade"`,
  );
}
