import { SeededRandom } from '@seaworthy/core/testing';
import { z } from 'zod';

import { ChaosError, messageOf } from '../../errors.ts';
import { clusterPlan, parsePlan } from '../engine/plan-schema.ts';
import type { ClusterPlan, Fault, Target } from '../engine/plan.ts';
import { chooseClusterPlan } from '../engine/world/choose-plan.ts';
import { chooseEvents, clusterEvent, type ClusterEvent } from './events.ts';

/** Everything that makes up a run of a user's state machine. */
export interface MachinePlan extends ClusterPlan {
  /** The chance that a client stops waiting for a proposal that has already been sent. */
  readonly answerLoss: number;
  /** The maximum number of rounds for each client. */
  readonly rounds: number;
  readonly events: readonly ClusterEvent[];
}

/** How many times more frequent faults are here than in the store's simulations, whose runs last a minute. */
const DENSITY = 2;
/** The time without faults at the start and at the end of the general plans. */
const QUIET_START_MS = 2_000;
const QUIET_END_MS = 5_000;
const FIRST_FAULT_MS = 1_000;
/** On worse links, a run of a few seconds would get hardly any command through. */
const WORST_LINK = { maxDelayMs: 20, loss: 0.03 };
const MAX_ROUNDS = 1_000_000;
/**
 * The operator mistakes that these plans omit. A member refuses to run after such a mistake, before its state machine
 * is affected.
 */
const LEFT_OUT: ReadonlySet<Fault['type']> = new Set(['old-disk', 'copied-disk', 'wrong-list']);

const LOSES_DISK: ReadonlySet<Fault['type']> = new Set([
  'emptied-disk',
  'bit-rot',
  'torn-write',
  'misdirected-write',
]);

/** The only way of joining that replicas support. */
const JOIN = { as: 'voter', invited: false, replaces: null } as const;

const schema = clusterPlan.extend({
  answerLoss: z.number().min(0).max(1),
  rounds: z.number().int().min(1),
  events: z.array(clusterEvent).default([]),
});

/** Draws a short run with frequent snapshots and restarts. */
export function chooseMachinePlan(
  seed: number,
  most: { readonly clients: number; readonly durationMs: number; readonly maxQuietMs: number },
): MachinePlan {
  const random = new SeededRandom(seed ^ 0x3ac1);
  const { clients, durationMs } = most;
  const faultsMs = durationMs - FIRST_FAULT_MS;
  const plan = chooseClusterPlan(seed, {
    size: random.pick([3, 3, 3, 3, 3, 5]),
    durationMs: QUIET_START_MS + DENSITY * faultsMs + QUIET_END_MS,
    changedBy: 'operators',
    byName: false,
    electionTimeoutMs: 500,
    heartbeatMs: 100,
    snapshotEveryEntries: random.pick([10, 20, 40]),
    keepEntries: random.pick([0, 0, 5]),
    maxAppendBytes: random.pick([200, 262_144, 262_144]),
    forwardProposals: true,
    leaseDrift: null,
    clients,
    operationsPerSecond: random.pick([20, 30, 50]),
    keys: 1,
    lulls: 1,
  });
  const events = chooseEvents(seed, new SeededRandom(seed ^ 0x71e7), most);
  const rebuild = events.find(({ type }) => type === 'restore' || type === 'recover');
  const drawn = plan.faults
    .filter(({ type }) => !LEFT_OUT.has(type))
    .map((fault) => ({
      ...fault,
      atMs: Math.round(FIRST_FAULT_MS + (fault.atMs - QUIET_START_MS) / DENSITY),
      ...(fault.type === 'join' && JOIN),
      ...('forMs' in fault && { forMs: fault.forMs / 2 }),
    }));
  const restarts = [0.4, 0.8].map((part): Fault => ({
    type: 'crash',
    atMs: Math.round(FIRST_FAULT_MS + faultsMs * (part - 0.2 * random.fraction())),
    forMs: 200,
    nodes: [random.pick<Target>(['leader', 'follower'])],
    survival: random.pick([null, 0, 1]),
  }));
  const faults = [...drawn, ...restarts]
    .filter(
      (fault) => fault.atMs < durationMs && (rebuild === undefined || allowsRebuild(fault, rebuild.atMs)),
    )
    .sort((a, b) => a.atMs - b.atMs);
  const link = {
    ...plan.link,
    maxDelayMs: Math.min(plan.link.maxDelayMs, WORST_LINK.maxDelayMs),
    loss: Math.min(plan.link.loss, WORST_LINK.loss),
  };
  const spares = rebuild === undefined ? plan.spares : 0;
  return {
    ...plan,
    spares,
    link,
    durationMs,
    faults,
    events,
    answerLoss: random.pick([0.03, 0.1, 0.2]),
    rounds: MAX_ROUNDS,
  };
}

/**
 * Whether a plan may contain this fault together with a restore or recovery at `atMs`. The new cluster consists of the
 * original founders, so the membership must not change. The new cluster also grows from a single voter, so the loss of
 * any disk may cost it its majority. That is true even if the disk belonged to a learner when it was damaged.
 */
function allowsRebuild(fault: Fault, atMs: number): boolean {
  if (fault.type === 'join' || (fault.type === 'member' && fault.change !== 'lead')) return false;
  return !LOSES_DISK.has(fault.type) || (fault.atMs < atMs && fault.when === undefined);
}

/** Reads the `plan` of a `SimulationError`. */
export function readMachinePlan(text: string): MachinePlan {
  let given: unknown;
  try {
    given = JSON.parse(text);
  } catch (error) {
    throw new ChaosError(
      'bad_arguments',
      `simulate.plan: expected the plan of a SimulationError: ${messageOf(error)}`,
    );
  }
  return parsePlan(schema, given, 'simulate.plan');
}
