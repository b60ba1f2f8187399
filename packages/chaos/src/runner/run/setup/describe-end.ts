import { messageOf } from '../../../errors.ts';
import { definedOf } from '../../../util/defined-of.ts';
import type { Environment } from '../../environment/environment.ts';
import type { Assumption } from '../../history/assumption.ts';
import type { Reason } from '../../history/reason.ts';
import type { FinalState, RunEnd } from '../../history/run-notes.ts';
import { storeTroubles } from '../../history/troubles.ts';
import type { RunView } from '../../view/run-view.ts';

/** What a run knows when its nodes have stopped. */
interface EndedRun {
  readonly runErrors: readonly Reason[];
  readonly assumptions: readonly Assumption[];
  readonly minOperations: number;
  readonly stoppedAtSeconds: number | undefined;
  readonly finalState: FinalState | undefined;
  readonly monitor: { readonly standbys: readonly string[] };
  readonly faults: {
    readonly required: readonly string[];
    readonly thoroughEffects: readonly string[] | undefined;
  };
}

interface Circumstances {
  readonly relay: Environment['relay'];
  readonly view: RunView;
  /** Each is aborted with an error that has ended the run. */
  readonly failures: readonly AbortSignal[];
  readonly isPerformed: boolean;
  /** The test's rate. Undefined if the generator ended or waited, and so could not have kept that rate. */
  readonly ratePerSecond: number | undefined;
}

/** The contents of the last note of a history. With it, the verdict can be derived from nothing but the history. */
export function describeEnd(
  run: EndedRun,
  { view, relay, failures, isPerformed, ratePerSecond }: Circumstances,
): RunEnd {
  const { minOperations, finalState, assumptions, faults, monitor } = run;
  const mistakes = failures.filter(({ aborted }) => aborted).map(({ reason }) => messageOf(reason));
  const failed = isPerformed || mistakes.length > 0 ? mistakes : ['the run failed'];
  const troubles = [...run.runErrors, ...failed.map((message): Reason => ({ code: 'run_failed', message }))];
  return {
    events: view.events.main,
    nemeses: faults.required,
    minOperations,
    succeeded: view.succeeded,
    ...storeTroubles(troubles),
    ...(assumptions.length > 0 && { assumptions }),
    ...(monitor.standbys.length > 0 && { standbys: monitor.standbys }),
    wasStopped: run.stoppedAtSeconds !== undefined,
    ...definedOf({ ending: finalState, thoroughEffects: faults.thoroughEffects }),
    ...(relay && { messages: relay.counts, ...definedOf({ ratePerSecond }) }),
  };
}
