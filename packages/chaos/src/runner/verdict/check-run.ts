import { ChaosError } from '../../errors.ts';
import { warn } from '../../util/unknown-names.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import { readTroubles } from '../history/troubles.ts';
import { upgradeHistory } from '../history/upgrade.ts';
import { besideCheckers } from '../workloads/beside-transactions.ts';
import { builtInWorkload } from '../workloads/resolve-workload.ts';
import { concludeRun, type RunFacts } from './conclude-run.ts';
import { HistoryCheck } from './history-check.ts';
import { checkerOfModel, type LinearizabilityOptions, type ModelName } from './linearizability.ts';
import type { Results } from './results.ts';
import { invariantsChecker, type NodeFindings, type RunChecker } from './store-checkers.ts';

export interface RecordedRun extends RunFacts, NodeFindings {
  readonly history: readonly HistoryEvent[];
  readonly model: ModelName;
  readonly runCheckers: readonly RunChecker[];
}

/** The general part of the public `checkRun`, which documents it. */
export function checkRecordedRun(recorded: RecordedRun, options: LinearizabilityOptions): Results {
  const { model } = recorded;
  // The caller may have parsed the stored events itself.
  const history = [...upgradeHistory(recorded.history)];
  const run = history[0] && noteOf(history[0])?.run;
  const workload = run?.options && builtInWorkload(run.workload, run.options);
  if (run !== undefined && workload === undefined)
    warn(
      `checkRun() judges by the model ${model}, and not by the checkers of this run; to use those checkers, call analyzeRun()`,
    );
  const checkers =
    workload === undefined || workload.storeModel !== undefined
      ? [checkerOfModel(workload?.storeModel ?? model, Infinity)]
      : checkersOf(workload);
  const hasBeside = history.some((event) => event.process !== 'nemesis' && event.beside === true);
  try {
    const check = new HistoryCheck(
      checkers,
      options,
      besideCheckers(hasBeside ? ['list-append'] : []),
      workload?.rules,
    );
    for (const event of history) check.observe(event);
    const { view } = check;
    const { ending = view.end?.ending } = recorded;
    const results = concludeRun({
      ...recorded,
      history,
      view,
      checks: check.finishNow(),
      rules: check.finishRules(),
      runErrors: [...recorded.runErrors, ...readTroubles(view.end)],
      ending,
      runCheckers: [invariantsChecker({ ...recorded, ending }), ...recorded.runCheckers],
      wasStopped: view.end?.wasStopped ?? false,
    });
    check.throwIfFailed();
    return results;
  } catch (error) {
    // The checkers are built in, so the mistake is in the history, and the checker's original error describes it best.
    throw error instanceof ChaosError && error.code === 'bad_test' ? (error.cause ?? error) : error;
  }
}
