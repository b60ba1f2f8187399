// `policyOf` is the only place that decides how default, thorough and time-limited runs differ. The planner, the player
// and the run read the resulting policy, and not the options behind it. `../planning/planner.ts` has a table of the
// values.
import type { Depth } from '../../history/run-notes.ts';

/** What the options of a nemesis say. */
export interface NemesisMode {
  /** Where the kinds of faults come from: the runner's defaults, the test's list, or a stored plan. */
  readonly faults: 'default' | 'listed' | 'stored';
  readonly isThorough?: boolean | undefined;
  /**
   * Set if every default fault that fits is known to affect the system, and the system recovers from each without help.
   */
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
  /**
   * Whether a plan that sets its own duration has time for every goal (`hasEveryGoal`), and also for the kinds that no
   * goal needs (`hasEveryKind`).
   */
  readonly hasEveryGoal: boolean;
  readonly hasEveryKind: boolean;
  /**
   * Whether the lengthy goals are left to a thorough run. Seaworthy's own default run spends that time on injecting
   * every kind of fault.
   */
  readonly isBrief: boolean;
  /** Whether sequences are repeated, and every node is killed and isolated. */
  readonly hasRepetitions: boolean;
  /**
   * Whether random rounds fill the time that is left after the goals. A test that sets the length of its faults gets no
   * random rounds.
   */
  readonly hasRandomRounds: boolean;
  /**
   * Which of the harsher default faults must take effect. `quick` exempts the slow faults, because on a slow machine
   * the time limit may be reached before their turn.
   */
  readonly requiredHarshFaults: 'none' | 'quick' | 'all';
  /** The gap after a fault. `short`: until the system serves again. `interval`: as long as a usual fault. */
  readonly gaps: 'short' | 'usual' | 'interval';
  /** Whether each recovery is awaited, and a fault that has missed its goal is tried again. */
  readonly awaitsRecovery: boolean;
  /**
   * Whether the run may exceed its nominal time to finish its plan, to wait for accepted work, or to reach the minimum
   * number of operations.
   */
  readonly extendsTime: boolean;
  /** Whether the plan is longer than the time limit, and is cut short at that limit. */
  readonly endsAtLimit: boolean;
  /** The default for stopping at the first violation, which the options of the run can override. */
  readonly stopsAtFirstViolation: boolean;
  /**
   * Whether the plan of an application is based on its observed traffic, and whether the nodes have the runner's disk
   * and clock without the test having asked for them.
   */
  readonly adaptsToSystem: boolean;
  /** Why a majority of the nodes must keep running, if it must. */
  readonly keepsMajority: string | undefined;
}

/** A nemesis that the user has written has no `planningMode`, and is treated like a list of faults. */
export function policyOf(
  nemesis: { readonly planningMode?: NemesisMode | undefined; readonly isDefault?: boolean } | undefined,
  run: { readonly isOpenEnded?: boolean | undefined; readonly keepsMajority?: string | undefined } = {},
): Policy {
  const mode = nemesis?.planningMode ?? { faults: 'listed' };
  const { isThorough = false, mustRecover = false, hasInterval = false, hasTimeLimit = false } = mode;
  const { isOpenEnded = false, keepsMajority } = run;
  const [isDefault, isStored] = [mode.faults === 'default', mode.faults === 'stored'];
  const choosesDuration = isOpenEnded && !hasTimeLimit;
  // A system that needs a running majority may take time to copy its data to a restarted node. The runner cannot see
  // that copying, so it leaves gaps between the faults.
  const needsGaps = hasInterval || keepsMajority !== undefined;
  const isPaced = choosesDuration && isDefault && !needsGaps;
  const schedule = isThorough ? 'thorough' : isPaced ? 'paced' : 'spread';
  return {
    depth: isThorough ? 'thorough' : isDefault ? 'default' : undefined,
    schedule,
    choosesDuration,
    hasEveryGoal: isDefault,
    hasEveryKind: mustRecover || !isDefault,
    isBrief: mustRecover && isDefault && !isThorough,
    hasRepetitions: !(mustRecover && schedule === 'paced'),
    hasRandomRounds: (isThorough || isDefault) && !hasInterval,
    requiredHarshFaults: !mustRecover ? 'none' : isOpenEnded ? 'all' : 'quick',
    gaps: isStored || schedule === 'spread' ? 'usual' : needsGaps ? 'interval' : 'short',
    awaitsRecovery: isOpenEnded || isThorough,
    extendsTime: isOpenEnded,
    endsAtLimit: isThorough && !isOpenEnded && !isStored,
    stopsAtFirstViolation: mustRecover && isDefault && choosesDuration && !isThorough && !hasInterval,
    adaptsToSystem: nemesis?.isDefault === true,
    keepsMajority,
  };
}
