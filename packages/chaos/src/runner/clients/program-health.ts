import { ChaosError } from '../../errors.ts';
import { MixedUpAnswers } from './mixed-up-answers.ts';

/**
 * How long the runner waits for the first answer from any program of the run. A cluster that is slow to start gets the
 * same time to elect a leader.
 */
const FIRST_ANSWER_MS = 30_000;
/** A program is broken if it crashes this many times on one function without ever answering it. */
const CRASHES = 3;

/** An operation that a program did not answer. */
export interface Silence {
  readonly f: string;
  readonly isCrash: boolean;
  /** Completes the sentence "the client …". */
  readonly what: string;
  readonly stderr: string;
}

/**
 * Distinguishes a broken client from one that is only affected by faults, across all programs of a run. A single crash
 * or timeout is normal. The client is broken if it violates the protocol, never answers at all, or crashes on every
 * operation of one function.
 */
export class ProgramHealth {
  readonly #name: string;
  readonly #answered = new Set<string>();
  readonly #crashes = new Map<string, { readonly count: number; readonly last: Silence }>();
  #firstSilenceAt: number | undefined;
  #lastSilence: Silence | undefined;
  #mistake: ChaosError | undefined;

  constructor(name: string) {
    this.#name = name;
  }

  noteAnswer(f: string): void {
    this.#answered.add(f);
  }

  noteSilence(silence: Silence, nowMs: number): void {
    const { f, isCrash } = silence;
    if (isCrash) this.#crashes.set(f, { count: (this.#crashes.get(f)?.count ?? 0) + 1, last: silence });
    this.#lastSilence = silence;
    this.#firstSilenceAt ??= nowMs;
    if (nowMs - this.#firstSilenceAt >= FIRST_ANSWER_MS) this.#expectAnyAnswer();
  }

  /**
   * `what` completes the sentence "the client …". Only the first mistake is kept, since later mistakes may be its
   * consequences.
   */
  noteMistake(what: string, stderr: string, hasMixedUp = false): void {
    const quoted = stderr === '' ? '' : `\nIts standard error ends with:\n${stderr}`;
    const message = `the client ${this.#name} ${what}${quoted}`.replace(/[^\P{Cc}\n\t]/gu, '');
    this.#mistake ??= hasMixedUp ? new MixedUpAnswers(message) : new ChaosError('bad_client', message);
  }

  /** Called after the last operation, when no further answers can arrive. */
  noteEnd(): void {
    this.#expectAnyAnswer();
    for (const [f, { count, last }] of this.#crashes) {
      if (count >= CRASHES && !this.#answered.has(f))
        this.noteMistake(`never answered the function ${f}: it ${last.what}`, last.stderr);
    }
  }

  throwIfBroken(): void {
    if (this.#mistake !== undefined) throw this.#mistake;
  }

  #expectAnyAnswer(): void {
    const last = this.#lastSilence;
    if (this.#answered.size > 0 || last === undefined) return;
    const advice = last.isCrash
      ? ''
      : '. It must end each answer with a newline and flush its output, start within the timeout, and answer "fail" or "info" if its node does not respond';
    this.noteMistake(`never answered an operation: it ${last.what}${advice}`, last.stderr);
  }
}
