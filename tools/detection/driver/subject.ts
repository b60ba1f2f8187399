import type { Verdict } from '../../../packages/chaos/src/runner/verdict/results.ts';

export interface Shrunk {
  /** Whether it gave, within five minutes, a plan of at most three faults that fails at least every second time. */
  readonly meetsAim: boolean;
  readonly description: string;
}

export interface Outcome {
  /** `error` is a run without a verdict, as when the system is not installed. */
  readonly verdict: Verdict | 'error';
  /** Whether the run showed the subject's bug, and not only another violation. */
  readonly isCaught: boolean;
  /** The length of the run, which stops at the first violation. */
  readonly seconds: number;
  readonly reason?: string | undefined;
  readonly folder?: string | undefined;
  /** Shrinks the run, and returns what that has printed. */
  readonly shrink?: () => Promise<string>;
  readonly shrunk?: Shrunk;
}

/** A system with a known bug, or a correct one. */
export interface Subject {
  readonly set: string;
  readonly name: string;
  readonly isCorrect: boolean;
  /** The least share of the runs that must catch the bug or, if it is correct, be VALID. */
  readonly leastShare: number;
  /** A later catch does not count towards that share. */
  readonly limitSeconds?: number;
  /** How many seeds it gets. */
  readonly seeds: number;
  /** `job` numbers the runs that go on at the same time. */
  run(seed: number, job: number): Promise<Outcome>;
}

export interface Run extends Outcome {
  readonly subject: Subject;
  readonly seed: number;
}
