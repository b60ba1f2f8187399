import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import { eventUpgrader } from '../compat/upgrade-event.ts';
import { isCheckedApart, type HistoryEvent } from '../history/event.ts';
import { RunView } from '../view/run-view.ts';
import { besideCheckers } from '../workloads/beside-transactions.ts';
import type { Workload } from '../workloads/workload.ts';
import { GuardedCheck, type CheckLimits } from './guarded-check.ts';
import type { CheckReport } from './results.ts';
import { isRuleViolated } from './rules/judge-rules.ts';

/** Checkers get events in batches, because the deadline of each call costs a thread. */
const BATCH = 1000;
/** Fewer transactions beside the main workload may well show nothing; their check is then left out of the results. */
const ENOUGH_BESIDE = 500;

/**
 * Passes the events of a run to the checkers of its workload, and folds them into its view. Every way to a verdict leads through it:
 * the live run, `analyze`, `check` and `checkRun`. Its methods throw `bad_test`.
 */
export class HistoryCheck {
  readonly view = new RunView();
  readonly #upgrade = eventUpgrader();
  #checks: readonly GuardedCheck[];
  readonly #besideChecks: readonly GuardedCheck[];
  readonly #ruleChecks: readonly (readonly [name: string, GuardedCheck])[];
  #batch: HistoryEvent[] = [];
  #besideTransactions = 0;

  /** `beside` get the transactions that run beside the workload, and `checkers` and `rules` do not. */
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

  /** The check of a run. `besides`: the names of the workloads that ran beside its own. */
  static of(workload: Workload, limits: CheckLimits, besides?: readonly string[]): HistoryCheck {
    return new HistoryCheck(checkersOf(workload), limits, besideCheckers(besides), workload.rules);
  }

  observe(given: HistoryEvent): void {
    const event = this.#upgrade(given);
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
    if (main.length > 0) for (const check of [...this.#checks, ...this.#rules()]) check.observe(main);
    if (beside.length > 0) for (const check of this.#besideChecks) check.observe(beside);
  }

  /** The checks of the workload that are not of linearizability. They have seen all events so far. */
  withoutModel(): readonly GuardedCheck[] {
    this.flush();
    return this.#checks.filter(({ hasModel }) => !hasModel);
  }

  /** Replaces the checks of {@link withoutModel} by those of the final operations that the history keeps. */
  replace(checks: readonly GuardedCheck[]): void {
    const former = this.withoutModel();
    this.#checks = this.#checks.map((check) => checks[former.indexOf(check)] ?? check);
  }

  isViolated(): boolean {
    this.flush();
    return (
      [...this.#checks, ...this.#besideChecks, ...this.#rules()].some((check) => check.isViolated()) ||
      isRuleViolated(this.view)
    );
  }

  async finish(): Promise<CheckReport[]> {
    this.flush();
    const reports: CheckReport[] = [];
    for (const check of this.#checks) reports.push(await check.finish());
    return [...reports, ...this.#finishBeside()];
  }

  /** Like {@link finish}, if all checkers are built in. */
  finishNow(): CheckReport[] {
    this.flush();
    return [...this.#checks.map((check) => check.finishNow()), ...this.#finishBeside()];
  }

  /** The reports of the workload's part in the rules. */
  finishRules(): CheckReport[] {
    this.flush();
    return this.#rules().map((check) => check.finishNow());
  }

  #finishBeside(): CheckReport[] {
    return this.#besideChecks
      .map((check) => check.finishNow())
      .filter(({ verdict }) => verdict !== 'unknown' || this.#besideTransactions >= ENOUGH_BESIDE);
  }

  /** A history of an older release does not describe its run, and lacks the operations that the rules need. */
  #rules(): GuardedCheck[] {
    const waived: readonly string[] | undefined = this.view.run?.waived;
    return this.#ruleChecks.flatMap(([name, check]) => (waived?.includes(name) === false ? [check] : []));
  }
}
