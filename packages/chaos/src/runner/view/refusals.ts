// Distinguishes the writes that the system accepted from the writes that it refused. A refusal may need no quorum, so
// refusals must not hide the writes that fail at the same time. But a shop that is sold out refuses every write, so a
// node that has given only refusals for a while counts as serving.
import type { OperationEvent } from '../history/event.ts';
import type { Json } from '../history/operation.ts';
import type { RunStart } from '../history/run-notes.ts';
import { USUAL_REFUSALS, type WriteOutcome } from '../history/writes.ts';

/**
 * How long a node must give only refusals to count as serving, as a share of `recoveryMs`. A write that has waited for
 * half of this time counts as hanging.
 */
const SERVING_SHARE = 1 / 6;

/** The answers that the writes of one function have received, as JSON text. */
interface Answers {
  readonly first: string;
  readonly last: string;
  /**
   * The invocation times of the first and the latest write in the current unbroken series of writes that got the answer
   * `last`.
   */
  readonly from: number;
  readonly to: number;
  /** The invocation time of the last write that got a different answer. */
  readonly otherAt: number;
}

export class Refusals {
  /** The invocation time of the last write that was not refused. */
  changedAt = -1;
  /** The latest refusal since then. */
  latest: { readonly f: string; readonly value: Json; readonly isGuess: boolean } | undefined;
  /** Set if, before any fault, a write failed through a node that afterwards answered again. */
  areFailuresUsual = false;
  readonly #declared: ReadonlyMap<string, Json>;
  readonly #isComplete: boolean;
  readonly #servingNs: number;
  /**
   * The guessed refusal of each function. It is `false` once the function has answered `true`. It is `null` once the
   * function has returned a value for a call without an argument.
   */
  readonly #guessed = new Map<string, Json>();
  /** For each node that has answered a write: when a later write through that node first failed. */
  readonly #failedAt = new Map<string | undefined, number>();
  readonly #since = new Map<string | undefined, number>();
  readonly #answers = new Map<string, Answers>();

  constructor(run: RunStart | undefined) {
    this.#declared = new Map(Object.entries(run?.refusals ?? USUAL_REFUSALS));
    this.#isComplete = run?.hasAllRefusals === true;
    // With a built-in generator, refusals alone never count as serving, because such a generator always has writes that
    // a healthy system accepts.
    this.#servingNs = run?.hasOwnGenerator === true ? SERVING_SHARE * run.recoveryMs * 1e6 : Infinity;
  }

  /** Since when the node has given nothing but refusals. */
  since(node: string | undefined): number | undefined {
    return this.#since.get(node);
  }

  /**
   * Set if every write since `time` either was refused, or repeatedly got an answer that differs from its function's
   * first answer. Any kind of refusal looks like that. The result decides only whether the run has an open question.
   */
  onlyNewAnswerSince(time: number): { readonly f: string; readonly value: Json } | undefined {
    if (this.#isComplete) return undefined;
    const recent = [...this.#answers].filter(([, { to }]) => to >= time);
    const mayRefuse = ([f, { first, last, from, to, otherAt }]: [string, Answers]): boolean =>
      otherAt < time &&
      (this.#declared.has(f) ? last === JSON.stringify(this.#declared.get(f)) : last !== first && from < to);
    const undeclared = recent.every(mayRefuse) ? recent.find(([f]) => !this.#declared.has(f)) : undefined;
    return undeclared && { f: undeclared[0], value: JSON.parse(undeclared[1].last) as Json };
  }

  /** `pending`: the other writes under way. */
  outcomeOf(
    invocation: OperationEvent,
    completion: OperationEvent,
    hadFault: boolean,
    pending: () => readonly OperationEvent[],
  ): WriteOutcome {
    const { node } = invocation;
    const { type, time, f, value, final = false } = completion;
    if (type !== 'ok') {
      this.#since.delete(node);
      if (this.#failedAt.get(node) === Infinity) this.#failedAt.set(node, time);
      return 'failed';
    }
    const isRefusal = this.#isRefusal(invocation, completion);
    if (final) return isRefusal ? 'refused' : 'taken';
    if (this.#servingNs < Infinity) this.#noteAnswer(f, JSON.stringify(value ?? null), invocation.time);
    const failedAt = this.#failedAt.get(node) ?? Infinity;
    this.#failedAt.set(node, failedAt);
    this.areFailuresUsual ||= !hadFault && failedAt < invocation.time && this.#servingNs < Infinity;
    if (!isRefusal) {
      [this.changedAt, this.latest] = [Math.max(this.changedAt, invocation.time), undefined];
      this.#since.clear();
      return 'taken';
    }
    this.latest = { f, value, isGuess: this.#guessed.has(f) };
    const since = this.#since.get(node) ?? time;
    this.#since.set(node, since);
    const hangs = (other: OperationEvent): boolean =>
      other.node === node && time - other.time > this.#servingNs / 2;
    return time - since >= this.#servingNs && !pending().some(hangs) ? 'taken' : 'refused';
  }

  #noteAnswer(f: string, answer: string, time: number): void {
    const before = this.#answers.get(f) ?? { first: answer, last: answer, from: time, to: time, otherAt: -1 };
    const change = answer !== before.last && { last: answer, from: time, otherAt: before.to };
    this.#answers.set(f, { ...before, ...change, to: Math.max(before.to, time) });
  }

  #isRefusal(invocation: OperationEvent, { f, value, answer }: OperationEvent): boolean {
    if (answer?.did === 'txn') return !answer.succeeded;
    if (this.#declared.has(f)) return value === this.#declared.get(f);
    if (this.#isComplete) return false;
    if (this.#guessed.has(f)) return value === this.#guessed.get(f);
    if (value === true) this.#guessed.set(f, false);
    else if (invocation.value === null && value !== null && value !== false) this.#guessed.set(f, null);
    return false;
  }
}
