// A test's own checker expects one answer to each final read. The rounds of final reads are therefore held back from the
// history, and only the round that the checkers have judged last is marked as final. The other rounds are recorded as
// reads that the runner made for itself.
import { strict as assert } from 'node:assert';

import { isCheckedApart, type HistoryEvent, type OperationEvent } from '../../history/event.ts';
import type { Operation } from '../../history/operation.ts';
import type { ReasonCode } from '../../history/reason.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { GuardedCheck } from '../../verdict/guarded-check.ts';
import type { HistoryCheck } from '../../verdict/history-check.ts';
import type { Workload } from '../../workloads/workload.ts';
import { askCheckers, type CheckerAnswer } from './checker-answer.ts';
import type { ComparedNodes, WorkloadRunner } from './workload-runner.ts';

const HAS_STATE =
  'the checker gave two different answers for the same history; it is asked again when a final read has a new answer, so it must not keep state between its calls';

type Events = readonly HistoryEvent[];

export interface RoundParts {
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly check: HistoryCheck;
  readonly compared: ComparedNodes | undefined;
  readonly report: (code: ReasonCode, message: string) => void;
  readonly signal: AbortSignal;
}

/** Repeats a list of final reads. */
export class FinalRounds {
  /** How many reads of the latest round did not succeed. */
  unread = 0;
  readonly #parts: RoundParts;
  readonly #reads: readonly Operation[];
  #count = 0;
  #before: Events = [];
  #held: Events = [];
  /** The final operations that came before the first round, and are not repeated. */
  #once: Events = [];
  #latest: Events = [];
  /** The round that is marked as final. */
  #kept: Events | undefined;
  /** The reads of the latest comparison of the nodes, which stays in the history whichever round is final. */
  #comparison: Events = [];
  #answer: CheckerAnswer | undefined;
  /** The first history that the checkers rejected, until they have shown that they still do. */
  #rejected: Events | undefined;

  constructor(parts: RoundParts, reads: readonly Operation[]) {
    [this.#parts, this.#reads] = [parts, reads];
  }

  /** Holds back the rounds that `step` performs. */
  async revise(step: () => Promise<void>): Promise<void> {
    const { recorder } = this.#parts;
    if (recorder.isComplete) this.#before = [...recorder.events];
    await recorder.revise(async (held) => {
      this.#held = held;
      await step();
      return keeping(this.#once, this.#kept ?? this.#latest, this.#comparison);
    });
  }

  /** Performs the operations that precede the first round, and returns whether they succeeded. */
  async begin(operations: readonly Operation[]): Promise<boolean> {
    const { clients, compared, signal } = this.#parts;
    if (operations.length > 0) this.unread = await clients.finalReads(signal, compared, operations);
    this.#once = [...this.#held];
    return this.unread === 0;
  }

  /** Performs a round, and returns whether it succeeded. */
  async perform(comparesNodes: boolean): Promise<boolean> {
    const { clients, compared, signal } = this.#parts;
    if (signal.aborted) return false;
    // With rounds of equal length, an API that takes its replicas in turn could send each read to the same one every time.
    if (this.#reads.length > 1 && this.#count++ % 4 > 1)
      await clients.finalReads(signal, undefined, this.#reads.slice(0, 1));
    const from = this.#held.length;
    this.unread = await clients.finalReads(signal, comparesNodes ? compared : undefined, this.#reads);
    const events = this.#held.slice(from);
    this.#latest = events.filter((event) => !isComparison(event));
    if (comparesNodes) this.#comparison = events.filter(isComparison);
    return this.unread === 0 && !signal.aborted;
  }

  /** Makes the latest round the final one if its results are new, and returns whether they are. */
  keepLatest(): boolean {
    const isNew = this.#kept === undefined || resultsOf(this.#kept) !== resultsOf(this.#latest);
    if (isNew) this.#kept = this.#latest;
    return isNew;
  }

  /** What the checkers say of the latest round. Undefined if their answer cannot be trusted. */
  async judge(): Promise<CheckerAnswer | undefined> {
    const { check, report } = this.#parts;
    const former = this.#kept;
    if (!this.keepLatest()) return this.#answer;
    const events = this.#held.map(keeping(this.#once, this.#latest, this.#comparison));
    const history = [...this.#before, ...events];
    // The checks of the run have already seen everything before the first round.
    const checks = former === undefined ? check.withoutModel() : this.#newChecks();
    const answer = await askCheckers(checks, former === undefined ? events : history);
    if (answer.count > 0) this.#rejected ??= history;
    else if (this.#rejected !== undefined) {
      // A checker that reports each violation only once would otherwise withdraw a true one.
      if ((await askCheckers(this.#newChecks(), this.#rejected)).count === 0) {
        this.#kept = former;
        return void report('unsettled', HAS_STATE);
      }
      this.#rejected = undefined;
    }
    check.replace(checks);
    return (this.#answer = answer);
  }

  /** Takes back the judged round, so that the checkers end without final reads. */
  withdraw(): void {
    assert(this.#answer !== undefined, 'no round was judged');
    const checks = this.#newChecks();
    const before = this.#before.filter((event) => !isCheckedApart(event));
    for (const one of checks) one.observe(before);
    this.#parts.check.replace(checks);
    this.#once = this.#kept = this.#comparison = [];
  }

  #newChecks(): GuardedCheck[] {
    return this.#parts.check.withoutModel().map((one) => one.another());
  }
}

/** Marks all other operations as early reads. */
function keeping(...lists: Events[]): (event: HistoryEvent) => HistoryEvent {
  const kept = new Set(lists.flat());
  return (event) => {
    if (kept.has(event) || event.process === 'nemesis' || isCheckedApart(event)) return event;
    const { final: _, ...rest } = event;
    return { ...rest, comparison: 'early' };
  };
}

function isComparison(event: HistoryEvent): boolean {
  return event.process !== 'nemesis' && event.comparison !== undefined;
}

function isAnswer(event: HistoryEvent): event is OperationEvent {
  return event.type === 'ok' && event.final === true && !isCheckedApart(event);
}

/** The results of a round, regardless of which process received each result. */
function resultsOf(round: Events): string {
  const results = round.filter(isAnswer).map(({ f, key, value }) => JSON.stringify([f, key, value]));
  return results.sort().join();
}
