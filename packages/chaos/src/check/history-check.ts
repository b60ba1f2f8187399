import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { isCheckedApart, isOfKeys, type HistoryEvent } from '../history/event.ts';
import { GuardedCheck, type CheckLimits } from './guarded-check.ts';
import { HistoryTally } from './history-tally.ts';
import type { CheckReport } from './results.ts';

/** Checkers get events in batches, because the deadline of each call costs a thread. */
const BATCH = 1000;
/** Fewer transactions beside the main workload may well show nothing; their check is then left out of the results. */
const ENOUGH_BESIDE = 500;

/** Passes the events of a run to the checkers of its workload, and tallies them. Its methods throw `bad_test`. */
export class HistoryCheck {
  readonly tally = new HistoryTally();
  /** Whether there were operations on ordered keys, which the checkers do not get. */
  hasOrderedKeys = false;
  readonly #checks: readonly GuardedCheck[];
  readonly #besideChecks: readonly GuardedCheck[];
  #batch: HistoryEvent[] = [];
  #besideTransactions = 0;

  /** `besideCheckers` get the transactions that run beside the workload, and `checkers` do not. */
  constructor(
    checkers: readonly Checker<ReportedResult>[],
    limits: CheckLimits = {},
    besideCheckers: readonly Checker<ReportedResult>[] = [],
  ) {
    this.#besideChecks = besideCheckers.map((checker) => new GuardedCheck(checker, limits));
    this.#checks = checkers.map((checker) => new GuardedCheck(checker, limits));
  }

  observe(event: HistoryEvent): void {
    this.tally.observe(event);
    if (event.type === 'invoke' && event.beside === true) this.#besideTransactions++;
    if (isOfKeys(event)) this.hasOrderedKeys = true;
    else if (this.#batch.push(event) >= BATCH) this.flush();
  }

  /** Lets the checkers see all events so far. */
  flush(): void {
    const batch = this.#batch;
    this.#batch = [];
    const main = batch.filter((event) => !isCheckedApart(event));
    const beside = batch.filter(isCheckedApart);
    if (main.length > 0) for (const check of this.#checks) check.observe(main);
    if (beside.length > 0) for (const check of this.#besideChecks) check.observe(beside);
  }

  isViolated(): boolean {
    this.flush();
    return [...this.#checks, ...this.#besideChecks].some((check) => check.isViolated());
  }

  async finish(): Promise<CheckReport[]> {
    this.flush();
    const reports: CheckReport[] = [];
    for (const check of this.#checks) reports.push(await check.finish());
    for (const check of this.#besideChecks) {
      const report = await check.finish();
      if (report.verdict !== 'unknown' || this.#besideTransactions >= ENOUGH_BESIDE) reports.push(report);
    }
    return reports;
  }
}
