import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { DEFAULTS } from '../../util/defaults.ts';
import { parseDefinition } from '../../util/parse-definition.ts';
import { guessesLeader } from '../environment/ask-status.ts';
import type { Environment } from '../environment/environment.ts';
import { reachesMajority } from '../history/effects.ts';
import { faultsNamed } from './faults/index.ts';
import { followPlan } from './follow-plan.ts';
import type { ListedFault } from './interface/define-fault.ts';
import { parseFaultPlan, toPlay, type FaultPlan } from './interface/fault-plan.ts';
import type { Fault } from './interface/fault.ts';
import type { Nemesis, RunParameters } from './interface/nemesis.ts';
import { peersOf, targetsOf } from './interface/nodes.ts';
import { fitPlan, scheduleBy, type FittedPlan, type Planner } from './planning/fit-plan.ts';
import { NOT_CHOSEN, schedulePaced } from './planning/paced-plan.ts';
import { durationOfOpenRun, planFromGoals } from './planning/planner.ts';
import { selectFaults, suitedTo, withoutFallbacks, type FaultSelection } from './planning/select-faults.ts';
import { scheduleThorough } from './planning/thorough-plan.ts';

export interface NemesisOptions {
  /**
   * Names of built-in faults or of their groups, and faults of your own. Each fault must take effect, or the run
   * is inconclusive. A group, like the default, means the kinds that fit the system, the environment and the time.
   */
  readonly faults?: readonly (string | ListedFault)[] | undefined;
  /** Names of built-in faults or groups to leave out. */
  readonly except?: readonly string[] | undefined;
  /** The most faults at once. Default 1. */
  readonly overlap?: number | undefined;
  /**
   * About how long a fault, and the gap after it, lasts; at least 2000. Default: 3000, or three election timeouts of the
   * system if that is more.
   */
  readonly intervalMs?: number | undefined;
  /** Default: the seed of the run. */
  readonly seed?: number | undefined;
  /** Default: the time limit of the run. */
  readonly timeLimitSeconds?: number | undefined;
  /** A stored plan to follow instead of drawing one. `faults` then only supplies your own faults. */
  readonly plan?: FaultPlan | undefined;
}

const REPEATS = 2;

const schema = z.strictObject({
  faults: z.array(z.unknown(), 'expected a list of names and faults').optional(),
  except: z.array(z.string()).default([]),
  overlap: z.number().int().min(1).max(9).default(1),
  intervalMs: z.number().min(2000).max(86_400_000).optional(),
  seed: z.number().int().optional(),
  timeLimitSeconds: z.number().positive().optional(),
  plan: z.unknown().optional(),
});

/** Makes a nemesis that injects these faults on a seeded schedule. Throws `bad_arguments` if an option is invalid. */
export function nemesis(options: NemesisOptions = {}): Nemesis {
  const made = makeNemesis(options, { isStrict: false });
  return { ...made, following: (plan) => nemesis({ ...options, plan }) };
}

/** The nemesis for a thorough run. Throws `bad_arguments` if `given` draws no plan of faults. */
export function thoroughNemesis(given: Nemesis): Nemesis {
  if (given.thorough !== undefined && given.names.length > 0) return given.thorough();
  throw notThorough();
}

function notThorough(): ChaosError {
  return new ChaosError(
    'bad_arguments',
    'thorough: requires the default faults or a list of faults, so it does not go with `none`, a plan, or a nemesis of your own',
  );
}

interface Mode {
  /** The system is known to feel every default fault that fits, and to recover from each by itself. */
  readonly isStrict: boolean;
  readonly isThorough?: boolean;
}

export function makeNemesis(options: NemesisOptions, { isStrict, isThorough = false }: Mode): Nemesis {
  const { except, overlap, ...given } = parseDefinition('nemesis', schema, options);
  const selection = selectFaults(options.faults, except, { isThorough, isStrict });
  const { faults, named, groups } = selection;
  if (options.plan !== undefined) return replay(parseFaultPlan('nemesis.plan', options.plan), faults);
  const isDefault = options.faults === undefined;
  const faultsIn = (environment: Environment, run?: RunParameters): readonly Fault[] =>
    isDefault ? suitedTo(environment, faults, run?.application) : faults;
  const made = followPlan({
    depth: isThorough ? 'thorough' : isDefault ? 'default' : undefined,
    names: faults.map(({ name }) => name),
    isDefault: isDefault && !isStrict,
    isStrict,
    // The group `single` must not change how the nodes store data or read clocks.
    facilities: facilitiesOf(isDefault ? faults : [...named, ...groups.flat()]),
    faults,
    faultsIn,
    repeats: REPEATS,
    reacts: true,
    plan: async (environment, run) => {
      const { seed = run?.seed, timeLimitSeconds = run?.timeLimitSeconds } = given;
      if (seed === undefined || timeLimitSeconds === undefined)
        throw new ChaosError(
          'bad_arguments',
          'nemesis: needs `seed` and `timeLimitSeconds`, or a call of planIn()',
        );
      const { electionTimeoutMs = 500, leadership = 'elected' } = environment.system;
      const { keepsMajority, isOpenEnded = false } = run ?? {};
      const planner = {
        seed,
        nodes: targetsOf(environment),
        hasOtherNodes: environment.nodes.some(({ suffersFaults }) => suffersFaults === false),
        durationMs: timeLimitSeconds * 1000,
        electionTimeoutMs,
        overlap,
        stretch:
          (given.intervalMs ?? Math.max(DEFAULTS.intervalMs, 3 * electionTimeoutMs)) / DEFAULTS.intervalMs,
        leadership: guessesLeader(environment) ? ('guessed' as const) : leadership,
        listsFaults: !isDefault,
        // Maelstrom's partitions last from no time to twice the interval.
        hasUnevenLengths: environment.relay !== undefined,
        application: run?.application,
        isOpenEnded,
        isThorough,
        named: [named, groups.flat()],
        callTimeoutMs: run?.callTimeoutMs,
      };
      const needed = isDefault
        ? await withoutFallbacks(faultsIn(environment, run), environment, run?.callTimeoutMs)
        : faults;
      const allowed = needed.map((fault) => {
        const obstacle = selection.harsh.includes(fault)
          ? obstacleOfDefault(fault, environment, keepsMajority)
          : undefined;
        return obstacle === undefined ? fault : { ...fault, unsupported: () => obstacle };
      });
      const isChosenBySeed = isOpenEnded && given.timeLimitSeconds === undefined;
      const needs = { goals: isDefault, everyKind: isStrict || !isDefault };
      // A system that needs a running majority may take time to copy its data to a restarted node, which the runner cannot see.
      const needsGaps = given.intervalMs !== undefined || keepsMajority !== undefined;
      const isPaced = (isThorough || (isChosenBySeed && isDefault)) && !needsGaps;
      const gapMs = isThorough && needsGaps ? planner.stretch * DEFAULTS.intervalMs : undefined;
      const fitted = await fitPlan(allowed, environment, planner, (fitting) => {
        if (isThorough) return scheduleThorough(fitting, { ...planner, gapMs });
        if (isPaced) return schedulePaced(fitting, { ...planner, isBrief: isStrict }, needs.everyKind);
        const durationMs = isChosenBySeed ? durationOfOpenRun(fitting, planner, needs) : planner.durationMs;
        const byGoals: Planner = (some, times) => planFromGoals(some, { ...planner, ...times });
        return scheduleBy(byGoals, fitting, { ...planner, durationMs });
      });
      const optional = isDefault
        ? optionalKinds(selection, fitted, environment, { isStrict, isOpenEnded })
        : [];
      return {
        faults: fitted.faults.map((fault) => ({
          ...fault,
          need: optional.includes(fault.action.kind) ? 'optional' : 'required',
        })),
        leftOut: fitted.leftOut.map((one) =>
          isChosenBySeed && one.lacksTime === true ? { ...one, reason: NOT_CHOSEN } : one,
        ),
        named: namedKinds(selection, fitted),
        durationMs: fitted.durationMs,
        isPaced,
        gapMs,
      };
    },
  });
  return {
    ...made,
    thorough() {
      // A copy with a `run` of its own would lose that.
      if (this.run !== made.run) throw notThorough();
      return makeNemesis(options, { isStrict, isThorough: true });
    },
  };
}

/** Why one of the harsher default faults does not fit. These count a majority among the nodes of one role. */
function obstacleOfDefault(
  fault: Fault,
  environment: Environment,
  keepsMajority: string | undefined,
): string | undefined {
  const hasQuorum = targetsOf(environment).some((node) => peersOf(environment, node).length >= 3);
  if ((fault.minNodes ?? 1) >= 3 && !hasQuorum) return 'it needs a role with at least 3 nodes';
  return reachesMajority(fault) ? keepsMajority : undefined;
}

/** The default faults that may fail to take effect through no fault of the system. */
function optionalKinds(
  { harsh }: FaultSelection,
  { faults }: FittedPlan,
  { nodes }: Environment,
  { isStrict, isOpenEnded }: { readonly isStrict: boolean; readonly isOpenEnded: boolean },
): string[] {
  // On a slow machine, the time may be up before the slow faults. Under a light load, a node may not write while its disk fails.
  const optional = harsh
    .filter(
      ({ isSlow = false, effects = [] }) =>
        !isStrict || (isSlow && !isOpenEnded) || effects.includes('impairs-disk'),
    )
    .map(({ name }) => name);
  if (new Set(nodes.map(({ role }) => role)).size < 2) return optional;
  // Many services never talk to each other, so a fault that no goal has aimed may hit only unused links.
  const aimed = faults.filter(({ goal }) => goal !== undefined).map(({ action }) => action.kind);
  return [...optional, ...faults.map(({ action }) => action.kind).filter((kind) => !aimed.includes(kind))];
}

/** A group of which no kind fits was asked for in vain, like a named fault that does not fit. */
function namedKinds({ named, groups }: FaultSelection, { leftOut }: FittedPlan): string[] {
  const inVain = groups.filter((group) =>
    group.every(({ name }) => leftOut.some(({ kind }) => kind === name)),
  );
  return [...named, ...inVain.flat()].map(({ name }) => name);
}

/** A plan names its faults, so the system must recover from each by itself. */
function replay({ faults: planned, isThorough }: FaultPlan, given: readonly Fault[]): Nemesis {
  const names = [...new Set(planned.map(({ action }) => action.kind))];
  const own = given.filter(({ name }) => names.includes(name));
  const faults = [...own, ...faultsNamed(names.filter((kind) => !own.some(({ name }) => name === kind)))];
  return followPlan({
    depth: isThorough === true ? 'thorough' : undefined,
    names,
    facilities: facilitiesOf(faults),
    faults,
    repeats: REPEATS,
    reacts: true,
    isStrict: true,
    plan: () => Promise.resolve({ faults: planned.map(toPlay), leftOut: [], named: names, isStored: true }),
  });
}

function facilitiesOf(faults: readonly Fault[]): NonNullable<Fault['facilities']> {
  return [...new Set(faults.flatMap(({ facilities = [] }) => facilities))];
}
