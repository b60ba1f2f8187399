// Default, thorough and time-limited runs differ in what `policyOf` says. Planner, player and run read its answer, and not its causes.
import type { Depth } from '../../history/run-notes.ts';

/** What the options of a nemesis say. */
export interface NemesisMode {
  /** Whether the runner chooses the kinds of faults, the test lists them, or a stored plan has them. */
  readonly faults: 'default' | 'listed' | 'stored';
  readonly isThorough?: boolean | undefined;
  /** The system is known to feel every default fault that fits, and to recover from each by itself. */
  readonly mustRecover?: boolean;
  readonly hasInterval?: boolean;
  readonly hasTimeLimit?: boolean;
}

export interface Policy {
  readonly depth: Depth | undefined;
  /** `paced`: each fault gets the least time that it needs. `spread`: the faults share the duration of the run. */
  readonly schedule: 'thorough' | 'paced' | 'spread';
  /** Whether the plan sets the duration. */
  readonly choosesDuration: boolean;
  /** Whether a plan that sets its duration has time for every goal, and for the kinds that no goal needs. */
  readonly hasEveryGoal: boolean;
  readonly hasEveryKind: boolean;
  /** Whether sequences are repeated, and every node is killed and isolated. */
  readonly hasRepetitions: boolean;
  /** Whether random rounds fill the time that is left after the goals. A test that sets the length of faults has none. */
  readonly hasRandomRounds: boolean;
  /** Which of the harsher default faults must take effect. On a slow machine, a time limit may come before the slow ones. */
  readonly requiredHarshFaults: 'none' | 'quick' | 'all';
  /** After a fault. `short`: until the system serves again. `interval`: as long as a usual fault. */
  readonly gaps: 'short' | 'usual' | 'interval';
  /** Whether each recovery is awaited, and a fault that has missed its goal is tried again. */
  readonly awaitsRecovery: boolean;
  /** Whether a system that takes no write after an optional outage may be waiting for an operator. */
  readonly mayNeedOperator: boolean;
  /** Whether the run goes on beyond its time for its plan, for accepted work, and for operations that it lacks. */
  readonly extendsTime: boolean;
  /** Whether the plan is longer than the time limit, and ends there. */
  readonly endsAtLimit: boolean;
  /** Unless the options of the run say otherwise. */
  readonly stopsAtFirstViolation: boolean;
  /** Whether an application's plan follows from its traffic, and the run goes without an aid with which the system does not work. */
  readonly adaptsToSystem: boolean;
  /** Why a majority of the nodes must keep running, if it must. */
  readonly keepsMajority: string | undefined;
}

/** A nemesis of the test's own has no mode. */
export function policyOf(
  nemesis: { readonly planningMode?: NemesisMode | undefined; readonly isDefault?: boolean } | undefined,
  run: { readonly isOpenEnded?: boolean | undefined; readonly keepsMajority?: string | undefined } = {},
): Policy {
  const mode = nemesis?.planningMode ?? { faults: 'listed' };
  const { isThorough = false, mustRecover = false, hasInterval = false, hasTimeLimit = false } = mode;
  const { isOpenEnded = false, keepsMajority } = run;
  const [isDefault, isStored] = [mode.faults === 'default', mode.faults === 'stored'];
  const choosesDuration = isOpenEnded && !hasTimeLimit;
  // A system that needs a running majority may take time to copy its data to a restarted node, which the runner cannot see.
  const needsGaps = hasInterval || keepsMajority !== undefined;
  const isPaced = choosesDuration && isDefault && !needsGaps;
  const schedule = isThorough ? 'thorough' : isPaced ? 'paced' : 'spread';
  return {
    depth: isThorough ? 'thorough' : isDefault ? 'default' : undefined,
    schedule,
    choosesDuration,
    hasEveryGoal: isDefault,
    hasEveryKind: mustRecover || !isDefault,
    hasRepetitions: !(mustRecover && schedule === 'paced'),
    hasRandomRounds: (isThorough || isDefault) && !hasInterval,
    requiredHarshFaults: !mustRecover ? 'none' : isOpenEnded ? 'all' : 'quick',
    gaps: isStored || schedule === 'spread' ? 'usual' : needsGaps ? 'interval' : 'short',
    awaitsRecovery: isOpenEnded || isThorough,
    mayNeedOperator: !mustRecover,
    extendsTime: isOpenEnded,
    endsAtLimit: isThorough && !isOpenEnded && !isStored,
    stopsAtFirstViolation: mustRecover && isDefault && choosesDuration && !isThorough && !hasInterval,
    adaptsToSystem: nemesis?.isDefault === true,
    keepsMajority,
  };
}
