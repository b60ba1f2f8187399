import { ChaosError } from '../../../errors.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Json } from '../../history/operation.ts';
import { noteOf } from '../../history/run-notes.ts';
import { readTroubles } from '../../history/troubles.ts';
import { concludeRun } from '../../verdict/conclude-run.ts';
import type { CheckLimits } from '../../verdict/guarded-check.ts';
import { HistoryCheck } from '../../verdict/history-check.ts';
import type { Results } from '../../verdict/results.ts';
import { invariantsChecker } from '../../verdict/store-checkers.ts';
import { builtInWorkload } from '../../workloads/resolve-workload.ts';

export interface JudgeOverrides extends CheckLimits {
  /** Options of the workload, such as `consistency` or `isolation`, that override the options of the run. */
  readonly options?: Readonly<Record<string, Json>>;
}

/**
 * Derives the verdict of a run from its history alone. The first note of the history must describe the run. Only the
 * nodes' logs and the events of `keys.jsonl` are left unchecked. `history` is iterated several times. Throws
 * `bad_arguments` if the run had custom checkers.
 */
export async function judgeHistory(
  history: Iterable<HistoryEvent>,
  { options, ...limits }: JudgeOverrides = {},
): Promise<Results> {
  const [first] = history;
  const run = first && noteOf(first)?.run;
  const workload = run?.options && builtInWorkload(run.workload, { ...run.options, ...options });
  if (workload === undefined)
    throw new ChaosError(
      'bad_arguments',
      `this run had checkers of its own, so only \`seaworthy-chaos analyze RUN --test FILE\` can give its verdict`,
    );
  const check = HistoryCheck.of(workload, limits);
  for (const event of history) check.observe(event);
  const { view } = check;
  const { nemeses = [], minOperations = 0, ending, wasStopped = false } = view.end ?? {};
  const results = concludeRun({
    checks: await check.finishDespiteFailures(),
    rules: check.finishRules(),
    view,
    clocks: [],
    runErrors: readTroubles(view.end),
    ending,
    requirements: { nemeses, minOperations },
    history,
    runCheckers: [invariantsChecker({ ending })],
    wasStopped,
  });
  if (results.verdict !== 'invalid') check.throwIfFailed();
  return results;
}
