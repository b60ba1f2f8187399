import type { CheckerResult } from '../../checkers/checker.ts';
import type { OperationEvent } from '../../history/event.ts';
import { formatDuration } from '../../../util/temporal.ts';

/** So many attempts in a row must fail before a system is said to refuse writes. */
const ENOUGH_FAILURES = 3;

/** The latest outcomes of some operations. Times are those of the invocations. */
class Streak {
  takenAt = -1;
  /** Of the attempts since `takenAt`: their number, the first and the last. */
  failures = 0;
  first: OperationEvent | undefined;
  last: OperationEvent | undefined;
  error: string | undefined;
  /** Of those that the system did not merely refuse: their number, and the time of the last. */
  errors = 0;
  errorAt = -1;

  add(invocation: OperationEvent, outcome: WriteOutcome, error: string | undefined): void {
    if (invocation.time < this.takenAt) return;
    if (outcome === 'taken') {
      this.takenAt = invocation.time;
      this.failures = this.errors = 0;
      return;
    }
    if (outcome === 'failed') {
      this.errors++;
      this.errorAt = invocation.time;
    }
    if (this.failures++ === 0) this.first = invocation;
    this.last = invocation;
    this.error = error;
  }
}

/** How a write ended. `refused`: the system answered and changed nothing, as with a compare-and-set that did not match. */
export type WriteOutcome = 'taken' | 'refused' | 'failed';

/** Whether the system takes writes again after the last fault: in all, of each function, and through each node. And whether each node serves reads. */
export class Liveness {
  readonly #all = new Streak();
  readonly #byFunction = new Map<string, Streak>();
  readonly #byNode = new Map<string, Streak>();
  readonly #readsByNode = new Map<string, Streak>();
  /** When the last write ended whose node the runner had chosen. */
  triedAt = -1;
  /** When the last fault ended; 0 without faults. */
  healedAt = 0;
  /** How long the system may take to recover. */
  recoveryMs = 0;
  /** When the quiet phase began and ended. */
  quietAt: number | undefined;
  quietUntil: number | undefined;

  add(invocation: OperationEvent, outcome: WriteOutcome, error: string | undefined): void {
    const { f, node, request, beside } = invocation;
    this.#all.add(invocation, outcome, error);
    if (outcome === 'refused' || request !== undefined || beside === true) return;
    streakOf(this.#byFunction, f).add(invocation, outcome, error);
    if (node !== undefined) streakOf(this.#byNode, node).add(invocation, outcome, error);
  }

  addRead(invocation: OperationEvent, { type, error }: OperationEvent): void {
    const { node, request, beside } = invocation;
    if (node !== undefined && request === undefined && beside !== true)
      streakOf(this.#readsByNode, node).add(invocation, type === 'ok' ? 'taken' : 'failed', error);
  }

  /** The nodes through which a write was taken that began after `time`; undefined if no node was asked for one. */
  writersSince(time: number): string[] | undefined {
    if (this.triedAt < time || this.#all.takenAt < 0) return undefined;
    return [...this.#byNode].filter(([, { takenAt }]) => takenAt >= time).map(([node]) => node);
  }

  /**
   * Whether a longer quiet phase could add nothing. `writers` and `readers`: the nodes that must take writes, and serve reads.
   * `pending`: the writes under way, each of which may yet fail and so put its node in doubt.
   */
  isRecovered(
    writers: readonly string[],
    readers: readonly string[],
    pending: readonly OperationEvent[],
  ): boolean {
    if (this.#all.takenAt < 0) return true;
    const streaks = [...this.#byFunction.values(), ...this.#subjects(writers, readers).values()];
    const awaited = writers.filter((writer) => pending.some(({ node }) => node === writer));
    const unproved = [...this.#subjects(awaited, []).values()].some((one) => this.#lacksQuietSuccess(one));
    return (
      this.#all.takenAt >= this.healedAt &&
      !streaks.some((one) => this.#isStuck(one)) &&
      !(pending.length > 0 && unproved)
    );
  }

  /** What has not succeeded since the last fault, and has failed since `time`, such as `n2 took no write`. */
  findFailing(writers: readonly string[], readers: readonly string[], time: number): string | undefined {
    return [...this.#subjects(writers, readers)].find(
      ([, { takenAt, failures, last }]) =>
        takenAt >= 0 && takenAt < this.healedAt && failures > 0 && (last?.time ?? 0) >= time,
    )?.[0];
  }

  /** `writers` and `readers` are those of {@link isRecovered}. The run must have waited for the recovery. */
  result(writers: readonly string[], readers: readonly string[]): CheckerResult {
    const all = this.#all;
    // A workload that never wrote has no such promise to test, or is inconclusive already.
    if (all.takenAt < 0) return { verdict: 'valid', violations: [] };
    const stuck: (readonly [string, Streak | undefined])[] = this.#isStuck(all)
      ? [['the system took no write', all]]
      : writers.map((node) => [
          `${node}, which took writes like every other node, took no write`,
          this.#byNode.get(node),
        ]);
    const unread = readers.map(
      (node) =>
        [
          `${node}, which served reads like every other node, served no read`,
          this.#readsByNode.get(node),
        ] as const,
    );
    const violations = [...stuck, ...unread].flatMap(([subject, streak]) => {
      if (streak === undefined || !this.#isRefusing(streak)) return [];
      const operations = [streak.first, streak.last].map((one) => one?.index ?? 0);
      const sentence = `${subject} ${this.#describe(streak)}.`;
      return [{ sentence, operations, at: operations[0] as number }];
    });
    if (violations.length > 0) return { verdict: 'invalid', violations };
    const reason = this.#doubt(stuck);
    return reason === undefined
      ? { verdict: 'valid', violations }
      : { verdict: 'unknown', violations, reason };
  }

  /** The streaks of the system and of these nodes, by the words for their failure. */
  #subjects(writers: readonly string[], readers: readonly string[]): Map<string, Streak> {
    return new Map([
      ['the system took no write', this.#all],
      ...writers.map((node) => [`${node} took no write`, streakOf(this.#byNode, node)] as const),
      ...readers.map((node) => [`${node} served no read`, streakOf(this.#readsByNode, node)] as const),
    ]);
  }

  #doubt(stuck: readonly (readonly [string, Streak | undefined])[]): string | undefined {
    if (
      this.#all.takenAt < this.healedAt ||
      stuck.some(([, one]) => one !== undefined && this.#isInDoubt(one))
    )
      return 'too few writes were tried after the last fault to show a recovery; let the generator write until the run ends';
    const [f, streak] = [...this.#byFunction].find(([, one]) => this.#isRefusing(one)) ?? [];
    if (streak === undefined) return undefined;
    return `no ${f} succeeded ${this.#describe(streak)}; if that is to be expected, waive liveness`;
  }

  #lacksQuietSuccess({ takenAt }: Streak): boolean {
    return takenAt >= 0 && takenAt < (this.quietAt ?? Infinity);
  }

  #isStuck(streak: Streak): boolean {
    return this.#lacksQuietSuccess(streak) && streak.failures > 0;
  }

  /**
   * The writes may end before one is taken in the quiet phase. A recovery that was seen still stands after refusals, which a
   * healthy system gives too, and after one error before that phase.
   */
  #isInDoubt(streak: Streak): boolean {
    const { takenAt, errors, errorAt } = streak;
    const isHealthy = errors === 0 || (errors === 1 && errorAt < (this.quietAt ?? 0));
    return this.#isStuck(streak) && !(takenAt >= this.healedAt && isHealthy);
  }

  /** Whether the attempts went on long enough: those of a generator that ended early say nothing of the recovery. */
  #isRefusing(streak: Streak): boolean {
    const triedMs = ((streak.last?.time ?? 0) - (this.quietAt ?? Infinity)) / 1e6;
    return this.#isStuck(streak) && streak.failures >= ENOUGH_FAILURES && triedMs >= this.recoveryMs / 2;
  }

  #describe({ takenAt, failures, error }: Streak): string {
    const waited = formatDuration(((this.quietUntil ?? 0) - (this.quietAt ?? 0)) / 1e6);
    const last = error === undefined ? '' : `, the last with "${error}"`;
    return `after ${formatDuration(takenAt / 1e6)} of the run, not in ${waited} without faults either: ${failures} attempts did not succeed${last}`;
  }
}

function streakOf(streaks: Map<string, Streak>, name: string): Streak {
  const streak = streaks.get(name) ?? new Streak();
  streaks.set(name, streak);
  return streak;
}
