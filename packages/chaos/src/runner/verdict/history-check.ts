import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import { isCheckedApart, type HistoryEvent } from '../history/event.ts';
import { RunView } from '../view/run-view.ts';
import { besideCheckers } from '../workloads/beside-transactions.ts';
import { builtInOptions } from '../workloads/built-in.ts';
import { isDoneWhenAcknowledged, type Workload } from '../workloads/workload.ts';
import { GuardedCheck, type CheckLimits } from './guarded-check.ts';
import type { CheckReport } from './results.ts';
import { isRuleViolated } from './rules/judge-rules.ts';

/** Checkers get events in batches, because Node.js starts a watchdog thread for the timeout of each call. */
const BATCH = 1000;
/**
 * If fewer transactions than this ran beside the main workload, an undecided check of them is to be expected, and is
 * left out of the results.
 */
const ENOUGH_BESIDE = 500;

/**
 * Passes the events of a run to the checkers of its workload, and updates the run's view with them. Every verdict is
 * produced through this class, whether by the live run, `analyze`, `check` or `checkRun`. A checker that fails does not
 * stop the other checkers, and their violations still count.
 */
export class HistoryCheck {
  readonly view = new RunView();
  /** The `bad_test` errors of the checkers that have failed. Unless a violation was found, the history then has no verdict. */
  readonly failures: Set<unknown> = new Set();
  #checks: readonly GuardedCheck[];
  readonly #besideChecks: readonly GuardedCheck[];
  readonly #ruleChecks: readonly (readonly [name: string, GuardedCheck])[];
  #batch: HistoryEvent[] = [];
  #besideTransactions = 0;
  /**
   * Set if the test's own checkers may depend on the final operations, or on the last jobs having had time to finish.
   */
  #needsWholeRun = false;

  /** Only the checkers in `beside` receive the transactions that run beside the main workload. */
  constructor(
    checkers: readonly Checker<ReportedResult>[],
    limits: CheckLimits = {},
    beside: readonly Checker<ReportedResult>[] = [],
    rules: readonly Checker[] = [],
  ) {
    this.#besideChecks = beside.map((checker) => new GuardedCheck(checker, limits));
    this.#checks = checkers.map((checker) => new GuardedCheck(checker, limits));
    this.#ruleChecks = rules.map((checker) => [checker.name, new GuardedCheck(checker, limits)]);
  }

  /** Creates the check of a run. `besides` names the workloads that ran beside the main one. */
  static of(workload: Workload, limits: CheckLimits, besides?: readonly string[]): HistoryCheck {
    const check = new HistoryCheck(checkersOf(workload), limits, besideCheckers(besides), workload.rules);
    const isComplete = workload.final === undefined && isDoneWhenAcknowledged(workload);
    check.#needsWholeRun = !isComplete && builtInOptions(workload) === undefined;
    return check;
  }

  observe(event: HistoryEvent): void {
    this.view.observe(event);
    if (event.type === 'invoke' && event.beside === true) this.#besideTransactions++;
    if (this.#batch.push(event) >= BATCH) this.flush();
  }

  /** Lets the checkers see all events so far. */
  flush(): void {
    const batch = this.#batch;
    this.#batch = [];
    const main = batch.filter((event) => !isCheckedApart(event));
    const beside = batch.filter((event) => event.process !== 'nemesis' && event.beside === true);
    if (main.length > 0)
      for (const check of [...this.#checks, ...this.#rules()]) this.#attempt(() => check.observe(main));
    if (beside.length > 0) for (const check of this.#besideChecks) this.#attempt(() => check.observe(beside));
  }

  /** The workload's checks other than those of linearizability. They have seen all events so far. */
  withoutModel(): readonly GuardedCheck[] {
    this.flush();
    return this.#checks.filter(({ hasModel }) => !hasModel);
  }

  /**
   * Replaces the checks of {@link withoutModel} after the final operations were repeated. The new checks have seen the
   * round that the history keeps as final.
   */
  replace(checks: readonly GuardedCheck[]): void {
    const former = this.withoutModel();
    this.#checks = this.#checks.map((check) => checks[former.indexOf(check)] ?? check);
  }

  isViolated(): boolean {
    this.flush();
    return (
      [...this.#checks, ...this.#besideChecks, ...this.#rules()].some((check) =>
        this.#attempt(() => check.isViolated()),
      ) || isRuleViolated(this.view)
    );
  }

  /** Throws the first of {@link failures}. */
  throwIfFailed(): void {
    for (const failure of this.failures) throw failure;
  }

  /** Rejects with `bad_test` if a checker has failed. */
  async finish(): Promise<CheckReport[]> {
    const reports = await this.finishDespiteFailures();
    this.throwIfFailed();
    return reports;
  }

  async finishDespiteFailures(): Promise<CheckReport[]> {
    this.flush();
    const { run, end, phases } = this.view;
    const hasFailed = end === undefined ? run !== undefined : end.troubleCodes.includes('run_failed');
    // If the run failed before its end, or was interrupted while the system settled, a checker that needs the whole run
    // must have proof of a violation. Otherwise it would report data as lost that was merely unread or still in transit.
    const isCutShort =
      hasFailed || (phases.has('quiet') && end?.troubleCodes.includes('interrupted') === true);
    const needsProof = this.#needsWholeRun && isCutShort && !phases.has('last look');
    const reports: CheckReport[] = [];
    for (const check of this.#checks) {
      try {
        const mayJudge = !needsProof || check.hasModel || check.hasProof();
        reports.push(mayJudge ? await check.finish() : check.undecided('the run did not reach its end'));
      } catch (error) {
        this.failures.add(error);
        reports.push(await check.finishFailed());
      }
    }
    return [...reports, ...this.#finishBeside()];
  }

  /** Like {@link finish}, but synchronous. All checkers must be built in. */
  finishNow(): CheckReport[] {
    this.flush();
    const reports = [...this.#checks.map((check) => check.finishNow()), ...this.#finishBeside()];
    this.throwIfFailed();
    return reports;
  }

  /** The reports of the rules that the workload checks itself, such as `durability`. */
  finishRules(): CheckReport[] {
    this.flush();
    return this.#rules().map((check) => this.#finishNow(check));
  }

  #finishBeside(): CheckReport[] {
    return this.#besideChecks
      .map((check) => this.#finishNow(check))
      .filter(({ verdict }) => verdict !== 'unknown' || this.#besideTransactions >= ENOUGH_BESIDE);
  }

  #finishNow(check: GuardedCheck): CheckReport {
    return this.#attempt(() => check.finishNow()) ?? check.undecided('the checker failed');
  }

  #attempt<Result>(act: () => Result): Result | undefined {
    try {
      return act();
    } catch (error) {
      this.failures.add(error);
      return undefined;
    }
  }

  /** A history that does not describe its run may lack the operations that the rules need. */
  #rules(): GuardedCheck[] {
    const waived: readonly string[] | undefined = this.view.run?.waived;
    return this.#ruleChecks.flatMap(([name, check]) => (waived?.includes(name) === false ? [check] : []));
  }
}
