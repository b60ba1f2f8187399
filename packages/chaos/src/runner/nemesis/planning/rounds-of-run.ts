// Decides whether a run has random rounds, and what they may do.
import type { Environment } from '../../environment/environment.ts';
import { FAULTS } from '../faults/index.ts';
import { randomRound, randomRoundWithin } from '../faults/random/random-round.ts';
import { isReplacedBy, scopeOf } from '../faults/random/round-scope.ts';
import { findUnsupported } from '../interface/call-fault.ts';
import type { Fault } from '../interface/fault.ts';
import type { RunParameters } from '../interface/nemesis.ts';
import type { Rounds } from './fillers.ts';
import type { PlannerOptions } from './planner.ts';
import type { FaultSelection } from './select-faults.ts';
import { findApplication } from './services-of.ts';
import { hasNodesFor } from './timetable.ts';

interface RoundFacts {
  readonly environment: Environment;
  readonly run: RunParameters | undefined;
  readonly options: PlannerOptions;
  readonly selection: FaultSelection;
  /** The faults of the run, without the default faults that do not suit the system. */
  readonly suitable: readonly Fault[];
}

interface RoundsOfRun {
  /**
   * The same faults as `suitable`, except that a listed `random-round` is replaced by a version that can be planned, or
   * that reports why it is unsupported.
   */
  readonly faults: readonly Fault[];
  /** Undefined if no rounds fill the time of the run. */
  readonly rounds: Rounds | undefined;
}

export async function roundsOfRun(facts: RoundFacts): Promise<RoundsOfRun> {
  const { environment, run, options, selection, suitable } = facts;
  const { policy, listsFaults = false } = options;
  // A test that demands a share of successful operations gets no random rounds, because that share was chosen for one
  // fault at a time.
  const fills = policy.hasRandomRounds && selection.allowsRounds && run?.demandsAvailability !== true;
  if (!fills && !suitable.includes(randomRound)) return { faults: suitable, rounds: undefined };
  // Compare by identity, because a user's own fault may have the name of a built-in one.
  const parts = (listsFaults ? selection.partsOfRounds : suitable).filter(
    (part) => FAULTS.some(({ fault }) => fault === part) && hasNodesFor(part, options),
  );
  const unsupported = await findUnsupported(parts, environment, run?.callTimeoutMs);
  const scope = scopeOf({
    environment,
    allowed: selection.partsOfRounds,
    fitting: parts.filter(({ name }) => !unsupported.has(name)),
    keepsMajority: policy.keepsMajority !== undefined,
    // If the test lists its faults, the run does not pass its application to the planner, so it is looked up here.
    application: run?.application ?? (await findApplication(environment)),
  });
  const fault: Fault =
    scope === undefined
      ? { ...randomRound, unsupported: () => 'the run has no other fault that a random round can use' }
      : randomRoundWithin(scope);
  const faults = suitable.map((one) => (one === randomRound ? fault : one));
  if (!fills || scope === undefined) return { faults, rounds: undefined };
  const repeated = suitable.filter(
    (one) => one !== randomRound && (listsFaults || !isReplacedBy(scope, one)),
  );
  return { faults, rounds: { fault, repeats: repeated.map(({ name }) => name) } };
}
