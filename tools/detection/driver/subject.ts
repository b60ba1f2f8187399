import type { Verdict } from '../../../packages/chaos/src/runner/verdict/results.ts';

export interface Shrunk {
  /**
   * Whether shrinking produced, within five minutes, a plan of at most three faults that fails in at least half of its
   * runs.
   */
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
  /** Shrinks the run, and returns the output of the shrinking. */
  readonly shrink?: () => Promise<string>;
  readonly shrunk?: Shrunk;
}

/** A system with a known bug, or a correct one. */
export interface Subject {
  readonly set: string;
  readonly name: string;
  readonly isCorrect: boolean;
  /**
   * The minimum fraction of the runs that must catch the bug. For a correct system, it is the fraction that must be
   * VALID.
   */
  readonly leastShare: number;
  /** A run that takes longer than this to catch the bug does not count towards `leastShare`. */
  readonly limitSeconds?: number;
  /** The number of seeds with which the subject is run. */
  readonly seeds: number;
  /** `job` is a number that distinguishes concurrent runs. */
  run(seed: number, job: number): Promise<Outcome>;
}

export interface Run extends Outcome {
  readonly subject: Subject;
  readonly seed: number;
}
