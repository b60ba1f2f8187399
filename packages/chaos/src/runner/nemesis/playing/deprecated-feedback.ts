import { formatDuration } from '../../../util/temporal.ts';
import { awaitWrite } from '../interface/await-write.ts';
import { deprecatedFaultFields, type RunFeedback } from '../interface/deprecated-fields.ts';
import type { LiveRun, NemesisContext } from '../interface/nemesis.ts';
import { nameOfGoal } from '../planning/goals.ts';
import { findUnmetGoals } from '../planning/unmet-goals.ts';
import { awaitRecovery } from './await-recovery.ts';

/** Builds the deprecated field `feedback` of a nemesis's context from the run's view. */
export function deprecatedFeedback(context: NemesisContext, run: LiveRun): RunFeedback {
  const { view, recoveryMs } = run;
  return {
    ...deprecatedFaultFields(run),
    tolerates: view.run?.tolerates ?? 0,
    awaitService: async () => (await awaitWrite(run, recoveryMs)) !== 'failed',
    awaitRecovery: (description) => awaitRecovery(context, description),
    unmetGoals: () => (run.policy.awaitsRecovery ? findUnmetGoals(view).map(nameOfGoal) : []),
    lacksOperations: () => run.lacksOperations(),
    leaveOut: (faults) => run.leaveOut(faults),
    mayNeedOperator: () => view.mayNeedOperator,
    needsOperator: (description) =>
      run.report(
        'needs_operator',
        `the system took no write in the ${formatDuration(recoveryMs)} after "${description}"`,
      ),
  };
}
