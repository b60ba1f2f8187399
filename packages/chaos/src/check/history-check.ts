import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { isOfKeys, type HistoryEvent } from '../history/event.ts';
import { GuardedCheck, type CheckLimits } from './guarded-check.ts';
import { HistoryTally } from './history-tally.ts';
import type { CheckReport } from './results.ts';

/** Checkers get events in batches, because the deadline of each call costs a thread. */
const BATCH = 1000;

/** Passes the events of a run to the checkers of its workload, and tallies them. Its methods throw `bad_test`. */
export class HistoryCheck {
  readonly tally = new HistoryTally();
  /** Whether there were operations on ordered keys, which the checkers do not get. */
  hasOrderedKeys = false;
  readonly #checks: readonly GuardedCheck[];
  #batch: HistoryEvent[] = [];

  constructor(checkers: readonly Checker<ReportedResult>[], limits: CheckLimits = {}) {
    this.#checks = checkers.map((checker) => new GuardedCheck(checker, limits));
  }

  observe(event: HistoryEvent): void {
    this.tally.observe(event);
    if (isOfKeys(event)) this.hasOrderedKeys = true;
    else if (this.#batch.push(event) >= BATCH) this.flush();
  }

  /** Lets the checkers see all events so far. */
  flush(): void {
    const batch = this.#batch;
    this.#batch = [];
    if (batch.length > 0) for (const check of this.#checks) check.observe(batch);
  }

  isViolated(): boolean {
    this.flush();
    return this.#checks.some((check) => check.isViolated());
  }

  async finish(): Promise<CheckReport[]> {
    this.flush();
    const reports: CheckReport[] = [];
    for (const check of this.#checks) reports.push(await check.finish());
    return reports;
  }
}
