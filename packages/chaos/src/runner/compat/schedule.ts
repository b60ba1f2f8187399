import { isDeepStrictEqual } from 'node:util';

import { ChaosError } from '../../errors.ts';
import { warn, warnOfUnknownOptions } from '../../util/unknown-names.ts';
import type { ClockSetting } from '../environment/environment.ts';
import { faultsNamed } from '../nemesis/faults/index.ts';
import { FAULT_KINDS, type FaultKind } from '../nemesis/faults/kinds.ts';
import type { OneWay } from '../nemesis/faults/network/grudge.ts';
import type { LeftOutFault } from '../nemesis/interface/fault-plan.ts';
import type { Target } from '../nemesis/interface/fault.ts';
import { findUnplanned } from '../nemesis/planning/fit-plan.ts';
import type { TimetableOptions } from '../nemesis/planning/timetable.ts';
import { planByRank } from './ranked-planner.ts';

export type { Target };

export type FaultAction =
  | { readonly kind: 'partition-halves' | 'partition-majorities-ring'; readonly order: readonly string[] }
  | { readonly kind: 'partition-one' | 'partition-leader' | 'kill' | 'pause'; readonly target: Target }
  | { readonly kind: 'member-remove' | 'member-replace' | 'member-empty'; readonly target: Target }
  /** `draw`, in [0, 1), picks the members through which the node joins. */
  | { readonly kind: 'member-add'; readonly draw: number; readonly stays: boolean }
  | { readonly kind: 'partition-one-way'; readonly target: Target; readonly way: OneWay }
  | { readonly kind: 'clock-jump' | 'clock-drift'; readonly target: Target; readonly setting: ClockSetting };

/** A fault that is going to be injected; times are milliseconds since the start. */
export interface PlannedFault {
  readonly id: string;
  readonly startMs: number;
  readonly stopMs: number;
  readonly action: FaultAction;
}

export interface PlanOptions {
  readonly seed: number;
  readonly nodes: readonly string[];
  /** All faults end a little before this time. */
  readonly durationMs: number;
  /**
   * The required kinds: a run in which one of them never takes effect is inconclusive. Default: every kind
   * that fits the time, the cluster, the environment and the system.
   */
  readonly kinds?: readonly FaultKind[];
  /** The election timeout of the system under test; clock skews exceed it. Default 500. */
  readonly electionTimeoutMs?: number;
}

/** What `planFaults` was asked for, beyond the faults that it planned. */
export interface PlanRequest {
  /** The kinds that were asked for and did not fit, each with the reason. */
  readonly unplanned: readonly LeftOutFault[];
  /**
   * Set if no kinds were requested. Unless the plan was edited, it returns the options with which a run plans again for
   * its environment.
   */
  readonly defaults?: () => TimetableOptions | undefined;
}

/**
 * The request behind each plan. It is also stored under each action of the plan, so that the kinds that did not fit are
 * still required after the plan has been copied or joined with another plan.
 */
const requests = new WeakMap<object, PlanRequest>();

/**
 * Decides which faults to inject, and when. The same options always give the same plan. Faults do not overlap. Throws
 * `bad_arguments` for an unknown kind, and warns if a requested kind does not fit.
 */
export function planFaults(options: PlanOptions): PlannedFault[] {
  warnOfUnknownOptions('planFaults', options, {
    seed: true,
    nodes: true,
    durationMs: true,
    kinds: true,
    electionTimeoutMs: true,
  });
  if (!Number.isFinite(options.durationMs))
    throw new ChaosError('bad_arguments', `durationMs: expected a number, found ${options.durationMs}`);
  const { seed, nodes, durationMs, electionTimeoutMs = 500, kinds } = options;
  const known = { seed, nodes, durationMs, electionTimeoutMs };
  const faults = faultsNamed([kinds === undefined ? FAULT_KINDS : kinds].flat());
  const plan = planByRank(faults, known) as PlannedFault[];
  if (kinds === undefined) {
    const defaults = (): TimetableOptions | undefined =>
      isDeepStrictEqual(plan, planByRank(faults, known)) ? known : undefined;
    requests.set(plan, { unplanned: [], defaults });
    return plan;
  }
  const unplanned = findUnplanned(planByRank, faults, known);
  for (const { kind, reason } of unplanned) warn(`${kind} cannot be planned: ${reason}`);
  for (const key of [plan, ...plan.map(({ action }) => action)]) requests.set(key, { unplanned });
  return plan;
}

export function requestOf(plan: readonly PlannedFault[]): PlanRequest {
  const unplanned = plan.flatMap(({ action }) => requests.get(action)?.unplanned ?? []);
  return (
    requests.get(plan) ?? { unplanned: [...new Map(unplanned.map((fault) => [fault.kind, fault])).values()] }
  );
}
