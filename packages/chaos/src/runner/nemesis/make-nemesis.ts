import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { DEFAULTS } from '../../util/defaults.ts';
import { parseDefinition } from '../../util/parse-definition.ts';
import { guessesLeader } from '../environment/ask-status.ts';
import type { Environment } from '../environment/environment.ts';
import { reachesMajority } from '../history/effects.ts';
import { faultsNamed } from './faults/index.ts';
import { randomRound } from './faults/random/random-round.ts';
import { followPlan } from './follow-plan.ts';
import type { ListedFault } from './interface/define-fault.ts';
import { toPlay, type FaultPlan } from './interface/fault-plan.ts';
import { parseFaultPlan } from './parse-plan.ts';
import { asPlanned, type Fault } from './interface/fault.ts';
import type { Nemesis, Outline, RunParameters } from './interface/nemesis.ts';
import { peersOf, targetsOf } from './interface/nodes.ts';
import { policyOf, type NemesisMode, type Policy } from './interface/policy.ts';
import { fitPlan, type FittedPlan } from './planning/fit-plan.ts';
import { refuseLeftOut, refuseUnfit } from './planning/named-faults.ts';
import { roundsOfRun } from './planning/rounds-of-run.ts';
import { NOT_CHOSEN, scheduleFromGoals } from './planning/schedule.ts';
import { selectFaults, suitedTo, withoutFallbacks, type FaultSelection } from './planning/select-faults.ts';

export interface NemesisOptions {
  /**
   * The names of built-in faults or of groups of faults, and faults of your own. Each fault must take effect, or the
   * run is inconclusive. A group stands only for those of its kinds that fit the system, the environment and the
   * available time. The same is true of the default faults.
   */
  readonly faults?: readonly (string | ListedFault)[] | undefined;
  /** Names of built-in faults or groups to leave out. */
  readonly except?: readonly string[] | undefined;
  /** The maximum number of faults that are active at once. Default 1. */
  readonly overlap?: number | undefined;
  /**
   * The approximate length of a fault, and also of the gap after it. It must be at least 2000. Default: 3000, or three
   * election timeouts of the system if that is longer.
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
  const made = makeNemesis(options);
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
    'thorough: requires the default faults or a list of faults, so it cannot be combined with `none`, a plan, or a nemesis of your own',
  );
}

export function makeNemesis(
  options: NemesisOptions,
  traits: Pick<NemesisMode, 'mustRecover' | 'isThorough'> = {},
): Nemesis {
  const { except, overlap, ...given } = parseDefinition('nemesis', schema, options);
  const selection = selectFaults(options.faults, except, traits);
  const { faults, named, groups } = selection;
  if (options.plan !== undefined) {
    const ownKinds = (options.faults ?? []).flatMap((fault) => (typeof fault === 'string' ? [] : fault.name));
    return replay(parseFaultPlan('nemesis.plan', options.plan, ownKinds), faults);
  }
  const listsFaults = options.faults !== undefined;
  const faultsIn = (environment: Environment, run?: RunParameters): readonly Fault[] =>
    listsFaults ? faults : suitedTo(environment, faults, run?.application);
  const plannerOf = (outline: Outline, run: RunParameters | undefined, policy: Policy) => {
    const { seed = run?.seed, timeLimitSeconds = run?.timeLimitSeconds } = given;
    if (seed === undefined || timeLimitSeconds === undefined)
      throw new ChaosError(
        'bad_arguments',
        'nemesis: needs `seed` and `timeLimitSeconds`, or a call of planIn()',
      );
    const { electionTimeoutMs = 500, leadership = 'elected' } = outline.system;
    const stretch =
      (given.intervalMs ?? Math.max(DEFAULTS.intervalMs, 3 * electionTimeoutMs)) / DEFAULTS.intervalMs;
    return {
      seed,
      nodes: targetsOf(outline),
      hasOtherNodes: outline.nodes.some(({ suffersFaults }) => suffersFaults === false),
      durationMs: timeLimitSeconds * 1000,
      electionTimeoutMs,
      overlap,
      stretch,
      gapMs: policy.gaps === 'interval' ? stretch * DEFAULTS.intervalMs : undefined,
      leadership: guessesLeader(outline) ? ('guessed' as const) : leadership,
      listsFaults,
      // Vary the lengths for a Maelstrom program, because Maelstrom's own partitions last anywhere from zero to twice
      // the interval.
      hasUnevenLengths: outline.relay !== undefined,
      application: run?.application,
      policy,
      named: [named, groups.flat()],
      callTimeoutMs: run?.callTimeoutMs,
    };
  };
  const made = followPlan({
    planningMode: {
      ...traits,
      faults: listsFaults ? 'listed' : 'default',
      hasInterval: given.intervalMs !== undefined,
      hasTimeLimit: given.timeLimitSeconds !== undefined,
    },
    names: faults.map(({ name }) => name),
    // If the test lists its faults, the group `single` adds no facilities, because it must not change how the nodes
    // store data or read clocks. If the test uses the default faults but excludes `disk`, the disk is not set up, not
    // even for a sequence that would use it optionally.
    facilities: listsFaults
      ? facilitiesOf([
          ...named,
          ...groups.flat(),
          ...(faults.length === 1 && named.includes(randomRound) ? selection.partsOfRounds : []),
        ])
      : facilitiesOf(faults).filter((facility) => facility !== 'disk' || !except.includes('disk')),
    faults: [...new Set([...faults, randomRound])],
    faultsIn,
    repeats: REPEATS,
    reacts: true,
    plan: async (environment, run, policy) => {
      const planner = plannerOf(environment, run, policy);
      const needed = listsFaults
        ? faults
        : await withoutFallbacks(faultsIn(environment, run), environment, run?.callTimeoutMs);
      const suitable = needed.map((fault) => {
        const obstacle = selection.harsh.includes(fault)
          ? obstacleOfDefault(fault, environment, policy.keepsMajority)
          : undefined;
        return obstacle === undefined ? fault : { ...fault, unsupported: () => obstacle };
      });
      const facts = { environment, run, options: planner, selection, suitable };
      const { faults: allowed, rounds } = await roundsOfRun(facts);
      // The planner recognizes the named faults by object identity, and some faults were replaced by copies above. Map
      // the named faults to these copies.
      const inRun = (some: readonly Fault[]): Fault[] =>
        some.map((one) => allowed[needed.indexOf(one)] ?? one);
      const fitted = await fitPlan(allowed, environment, planner, (some) =>
        scheduleFromGoals(some, { ...planner, named: planner.named.map(inRun), rounds }),
      );
      refuseLeftOut(selection, fitted.leftOut);
      const optional = [
        ...(listsFaults ? [] : optionalKinds(selection, fitted, environment, policy)),
        ...(named.includes(randomRound) ? [] : [randomRound.name]),
      ];
      return {
        faults: fitted.faults.map((fault) => ({
          ...fault,
          need: optional.includes(fault.action.kind) ? 'optional' : 'required',
        })),
        leftOut: fitted.leftOut.map((one) =>
          policy.choosesDuration && one.lacksTime === true ? { ...one, reason: NOT_CHOSEN } : one,
        ),
        named: named.map(({ name }) => name),
        durationMs: fitted.durationMs,
        gapMs: planner.gapMs,
      };
    },
  });
  return {
    ...made,
    refuseUnfit: (outline, run) =>
      refuseUnfit(selection, outline, plannerOf(outline, run, policyOf(made, run))),
    preflight: async (environment) => {
      const obstacles = (await made.preflight?.(environment)) ?? [];
      refuseLeftOut(selection, obstacles);
      return obstacles;
    },
    thorough() {
      // If a user has copied this nemesis and replaced `run`, the thorough version would silently drop that `run`.
      if (this.run !== made.run) throw notThorough();
      return makeNemesis(options, { ...traits, isThorough: true });
    },
  };
}

/**
 * Why one of the harsher default faults does not fit the system, or undefined if it fits. A fault that needs three
 * nodes needs them within one role, because a majority is counted among the nodes of a role.
 */
function obstacleOfDefault(
  fault: Fault,
  environment: Environment,
  keepsMajority: string | undefined,
): string | undefined {
  const hasQuorum = targetsOf(environment).some((node) => peersOf(environment, node).length >= 3);
  if ((fault.minNodes ?? 1) >= 3 && !hasQuorum) return 'it needs a role with at least 3 nodes';
  return reachesMajority(fault) ? keepsMajority : undefined;
}

/** The default faults that may have no effect even on a correct system. */
function optionalKinds(
  { harsh }: FaultSelection,
  { faults }: FittedPlan,
  { nodes }: Environment,
  { requiredHarshFaults: required }: Policy,
): string[] {
  // Under a light load, a node may not write while its disk fails.
  const optional = harsh
    .filter(
      ({ isSlow = false, effects = [] }) =>
        required === 'none' || (isSlow && required === 'quick') || effects.includes('impairs-disk'),
    )
    .map(({ name }) => name);
  if (new Set(nodes.map(({ role }) => role)).size < 2) return optional;
  // Many services never talk to each other, so a fault that is not aimed by a goal may hit only unused links.
  const aimed = faults.filter(({ goal }) => goal !== undefined).map(({ action }) => action.kind);
  return [...optional, ...faults.map(({ action }) => action.kind).filter((kind) => !aimed.includes(kind))];
}

/**
 * Makes a nemesis that follows a stored plan. Every fault in the plan counts as explicitly requested, so the system is
 * expected to recover from each fault without help.
 */
function replay({ faults: planned, isThorough }: FaultPlan, given: readonly Fault[]): Nemesis {
  const names = [...new Set(planned.map(({ action }) => action.kind))];
  const own = given.filter(({ name }) => names.includes(name));
  const faults = [...own, ...faultsNamed(names.filter((kind) => !own.some(({ name }) => name === kind)))];
  return followPlan({
    planningMode: { faults: 'stored', mustRecover: true, isThorough },
    names,
    facilities: facilitiesOf(planned.flatMap(({ action }) => asPlanned(faults, action) ?? [])),
    faults,
    repeats: REPEATS,
    reacts: true,
    plan: () => Promise.resolve({ faults: planned.map(toPlay), leftOut: [], named: names, isStored: true }),
  });
}

function facilitiesOf(faults: readonly Fault[]): NonNullable<Fault['facilities']> {
  return [...new Set(faults.flatMap(({ facilities = [] }) => facilities))];
}
