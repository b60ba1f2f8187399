// Gives times to the faults that a planner has chosen, and lets each fault draw its own parameters. The result is JSON,
// so that a run can be repeated from it, and the plan can be shrunk.
import { ChaosError, messageOf } from '../../../errors.ts';
import { definedOf } from '../../../util/defined-of.ts';
import type { Random } from '../../../util/random.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault, PlanContext } from '../interface/fault.ts';
import type { UnscheduledFault, Window } from './windows.ts';

export interface TimetableOptions {
  readonly seed: number;
  /** The nodes that faults aim at. */
  readonly nodes: readonly string[];
  /** Set if the cluster has additional nodes that faults must not hit. */
  readonly hasOtherNodes?: boolean;
  readonly durationMs: number;
  readonly electionTimeoutMs?: number;
  /** The maximum number of faults that are active at once. Default 1. */
  readonly overlap?: number;
  /** Multiplies the length of faults and gaps. Default 1. */
  readonly stretch?: number;
  /** The time between two faults of a paced plan, if the system needs more than the minimum. */
  readonly gapMs?: number | undefined;
  /**
   * Whether to prolong one isolation at the expense of the other faults if the plan has no time for a long isolation.
   */
  readonly hasUnevenLengths?: boolean;
}

/** A window with its length, and the gap after it. */
export interface Slot {
  readonly together: Window;
  readonly lengthMs: number;
  readonly gapMs: number;
  /**
   * An outer fault is active alone for this long before and after a fault nested in it, so that it has its own
   * evidence.
   */
  readonly nestingMs: { readonly before: number; readonly after: number };
}

/**
 * A plan begins with a quiet period, so that there is activity to disturb, and ends with one, so that recovery is seen.
 */
export const LEAD_MS = 1500;
export const TAIL_MS = 2500;

export function assignTimes(
  slots: Iterable<Slot>,
  options: TimetableOptions,
  random: Random,
): ScheduledFault[] {
  const plan: ScheduledFault[] = [];
  let atMs = LEAD_MS;
  for (const { together, lengthMs, gapMs, nestingMs } of slots) {
    for (const [depth, entry] of together.entries())
      plan.push({
        id: `f${plan.length + 1}`,
        startMs: Math.round(atMs + depth * nestingMs.before),
        stopMs: Math.round(atMs + lengthMs - depth * nestingMs.after),
        action: decide(entry, options, random),
        ...definedOf({ goal: entry.goal, isFiller: entry.isFiller }),
      });
    atMs += lengthMs + gapMs;
  }
  return plan;
}

/** A fault between two nodes needs only one target, since any other node can be at the far end of the link. */
export function hasNodesFor(
  { minNodes = 1 }: Pick<Fault, 'minNodes'>,
  { nodes, hasOtherNodes = false }: TimetableOptions,
): boolean {
  return nodes.length >= minNodes || (minNodes === 2 && hasOtherNodes);
}

/** Lets a fault draw its parameters. */
export function decide(
  { fault, preset, target: aim }: UnscheduledFault,
  options: Pick<TimetableOptions, 'nodes' | 'electionTimeoutMs'>,
  random: Random,
): ScheduledFault['action'] {
  const { nodes, electionTimeoutMs = 500 } = options;
  const target: PlanContext['target'] = (leaderShare = 0.5) => ({
    prefer: random.fraction() < leaderShare ? 'leader' : 'anybody',
    draw: random.fraction(),
  });
  try {
    const plan = fault.plan({ random, nodes, electionTimeoutMs, preset, target });
    if ('kind' in plan) throw new TypeError('the field `kind` is reserved');
    return {
      kind: fault.name,
      ...(JSON.parse(JSON.stringify(plan, onlyJson)) as object),
      ...(aim && { target: aim }),
    };
  } catch (cause) {
    throw new ChaosError('bad_test', `the fault ${fault.name}: plan() failed: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** Rejects values that would be lost silently when the plan is stored as JSON. */
function onlyJson(key: string, value: unknown): unknown {
  const isLost = typeof value === 'number' ? !Number.isFinite(value) : typeof value === 'function';
  if (isLost || value instanceof Map || value instanceof Set)
    throw new TypeError(`the field ${key} is not JSON`);
  return value;
}
