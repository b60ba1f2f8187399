// `planFaults` and `plannedNemesis` give a test the plan of faults as a list, which it may edit or write by hand.
import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { checkOptions, expecting, OPTIONAL, type FieldsOf } from '../../util/parse-definition.ts';
import type { ClockSetting } from '../environment/environment.ts';
import { FAULTS, faultsNamed } from './faults/index.ts';
import { FAULT_KINDS, type FaultKind } from './faults/kinds.ts';
import type { OneWay } from './faults/network/grudge.ts';
import { followPlan } from './follow-plan.ts';
import { findUnsupported } from './interface/call-fault.ts';
import { toPlay } from './interface/fault-plan.ts';
import type { Target } from './interface/fault.ts';
import type { Nemesis } from './interface/nemesis.ts';
import { policyOf } from './interface/policy.ts';
import { scheduleFromGoals } from './planning/schedule.ts';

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
  /** Set if the run leaves the fault out when its environment or its system does not support it. */
  readonly ifSupported?: boolean;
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

export interface PlannedNemesisOptions {
  /**
   * The number of extra attempts, after the plan has ended, for a kind of fault that was refused or whose effect was
   * not confirmed. Default 2.
   */
  readonly repeats?: number;
}

const planOptions = z.strictObject({
  seed: expecting('a number', (seed) => !Number.isNaN(Number(seed))),
  nodes: expecting('a list of ids', Array.isArray),
  durationMs: expecting('a number', Number.isFinite),
  kinds: expecting('a list of kinds', Array.isArray).optional(),
  electionTimeoutMs: OPTIONAL.number,
} satisfies FieldsOf<PlanOptions>);

const nemesisOptions = z.strictObject({ repeats: OPTIONAL.number } satisfies FieldsOf<PlannedNemesisOptions>);

/**
 * Decides which faults to inject, and when. The same options always give the same plan. Faults do not overlap. Throws
 * `bad_arguments` if a requested kind is unknown or does not fit, or if the time is too short for any fault.
 */
export function planFaults(options: PlanOptions): PlannedFault[] {
  checkOptions('planFaults', planOptions, options);
  const { seed, nodes, durationMs, electionTimeoutMs = 500, kinds } = options;
  const among = faultsNamed(kinds ?? FAULT_KINDS);
  const { faults, leftOut } = scheduleFromGoals(among, {
    seed,
    nodes,
    durationMs,
    electionTimeoutMs,
    leadership: 'elected',
    listsFaults: true,
    // By default the slow faults, which change the members, come last, because few systems support them.
    named: [kinds === undefined ? among.filter(({ isSlow }) => isSlow !== true) : among],
    policy: policyOf(undefined),
  });
  if (kinds !== undefined && leftOut.length > 0)
    throw new ChaosError(
      'bad_arguments',
      leftOut.map(({ kind, reason }) => `planFaults: ${kind} cannot be planned: ${reason}`).join('\n'),
    );
  if (kinds === undefined && faults.length === 0)
    throw new ChaosError(
      'bad_arguments',
      'planFaults: no fault fits the time limit; the shortest needs about 8 s',
    );
  return faults.map(({ id, startMs, stopMs, action }) => ({
    id,
    startMs,
    stopMs,
    action: action as FaultAction,
    ...(kinds === undefined && { ifSupported: true }),
  }));
}

/** Makes a nemesis from a plan. Every kind of fault in the plan must take effect, unless `ifSupported` leaves it out. */
export function plannedNemesis(plan: readonly PlannedFault[], options: PlannedNemesisOptions = {}): Nemesis {
  checkOptions('plannedNemesis', nemesisOptions, options);
  const names = kindsOf(plan);
  const facilities = faultsNamed(names).flatMap((fault) => fault.facilities ?? []);
  return followPlan({
    names,
    faults: FAULTS.map(({ fault }) => fault),
    repeats: options.repeats ?? 2,
    reacts: false,
    // The clock library is not requested here, because a program that does not run on Node.js may fail to start with
    // it. A test can request it through `nemesis()`.
    facilities: [...new Set(facilities)].filter((facility) => facility !== 'clock'),
    plan: async (environment, run) => {
      const named = kindsOf(plan.filter(({ ifSupported }) => ifSupported !== true));
      const others = faultsNamed(kindsOf(plan).filter((kind) => !named.includes(kind)));
      const unsupported = await findUnsupported(others, environment, run?.callTimeoutMs);
      const faults = plan
        .filter(({ action }) => !unsupported.has(action.kind))
        .map(({ id, startMs, stopMs, action }) => {
          const adapted = others.find(({ name }) => name === action.kind)?.adapt?.(action, environment);
          return toPlay({ id, startMs, stopMs, action: { ...(adapted ?? action), kind: action.kind } });
        });
      return { faults, leftOut: [...unsupported].map(([kind, reason]) => ({ kind, reason })), named };
    },
  });
}

function kindsOf(plan: readonly PlannedFault[]): string[] {
  return [...new Set(plan.map(({ action }) => action.kind))];
}
