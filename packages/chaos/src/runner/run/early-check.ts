import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { isCheckedApart, type HistoryEvent } from '../history/event.ts';
import type { Recorder } from '../history/recorder.ts';
import { countViolations, GuardedCheck } from '../verdict/guarded-check.ts';
import type { HistoryCheck } from '../verdict/history-check.ts';
import type { CheckReport } from '../verdict/results.ts';

/** Lets the checkers of a test judge final operations that the recorder still holds back, while the nodes run. */
export class EarlyCheck {
  readonly #check: HistoryCheck;
  readonly #history: HistoryEvent[];
  readonly #signal: AbortSignal;
  #isFirst = true;

  constructor(check: HistoryCheck, recorder: Recorder, signal: AbortSignal) {
    this.#check = check;
    this.#signal = signal;
    this.#history = [...recorder.events];
    recorder.subscribe((event) => void this.#history.push(event));
  }

  /**
   * The number of violations that waiting may remove. Reports that accept `finals` are those of the run. Otherwise the checkers
   * start again, so that they judge whatever is recorded in the end.
   */
  async countViolations(finals: readonly HistoryEvent[]): Promise<number> {
    if (this.#signal.aborted) return 0;
    const checks = this.#check.withoutModel();
    const ending = [...finals, endOfFinals(finals.at(-1))];
    const reports = await finishAll(checks, ending);
    const violations = countOf(reports);
    let stands = reports.length > 0 && reports.every(({ verdict }) => verdict === 'valid');
    if (this.#isFirst && violations > 0) {
      // A checker that forgets or adds violations in the same history keeps state, so only its first call is right.
      const again = countOf(await finishAll(this.#restart(checks), ending));
      stands = again === 0 || again > violations;
    }
    this.#isFirst = false;
    if (stands) for (const [at, report] of reports.entries()) checks[at]?.decide(report);
    else this.#restart(checks);
    return stands ? 0 : violations;
  }

  #restart(checks: readonly GuardedCheck[]): readonly GuardedCheck[] {
    for (const check of checks) check.restart(this.#history.filter((event) => !isCheckedApart(event)));
    return checks;
  }
}

/** The reports of new checks of a history that ends with its final operations. Empty if a checker fails. */
export async function checkEarly(
  checkers: readonly Checker<ReportedResult>[],
  history: readonly HistoryEvent[],
): Promise<CheckReport[]> {
  const checks = checkers.map((checker) => new GuardedCheck(checker, {}));
  return await finishAll(checks, [...history, endOfFinals(history.at(-1))]);
}

/** Empty if a checker fails. It fails again at the end of the run, when the history is stored. */
async function finishAll(
  checks: readonly GuardedCheck[],
  ending: readonly HistoryEvent[],
): Promise<CheckReport[]> {
  const reports: CheckReport[] = [];
  try {
    for (const check of checks) {
      check.observe(ending.filter((event) => !isCheckedApart(event)));
      reports.push(await check.finish());
    }
    return reports;
  } catch {
    return [];
  }
}

/** The number of violations. */
export function countOf(reports: readonly CheckReport[]): number {
  return reports.reduce((all, report) => all + countViolations(report), 0);
}

/** The note that follows in the run. A history that ends in the phase of the final reads would count as interrupted. */
function endOfFinals(
  { index, time }: Pick<HistoryEvent, 'index' | 'time'> = { index: 0, time: 0 },
): HistoryEvent {
  const value = { kind: 'phase', phase: 'last look', description: 'last look' } as const;
  return { index: index + 1, time, process: 'nemesis', type: 'info', f: 'note', value };
}
