import type { Results } from '../../../packages/chaos/src/runner/verdict/results.ts';
import type { Anomaly, Finding } from './findings.ts';

/** A finding counts only if its whole command took no longer. */
export const LIMIT_SECONDS = 180;

export interface Trial {
  readonly finding: Finding;
  readonly seed: number;
  readonly isTwin: boolean;
}

export interface Run extends Trial {
  /** `error` is a run without a verdict, as when the system is not installed. */
  readonly verdict: Results['verdict'] | 'error';
  readonly hasAnomaly: boolean;
  readonly seconds: number;
  readonly reason: string | undefined;
  readonly folder: string;
}

export interface Score {
  readonly name: string;
  readonly found: number;
  readonly of: number;
  /** The times of the runs that showed the anomaly, late ones too, in ascending order. */
  readonly seconds: readonly number[];
  readonly twin: Run['verdict'] | undefined;
  readonly passes: boolean;
}

/** Looks only at the workload's checkers: a crash or a lack of liveness is not the published finding. */
export function shows({ checks = [], linearizability }: Results, anomaly: Anomaly): boolean {
  if (anomaly === 'nonlinearizable') return linearizability.verdict === 'invalid';
  const failed = checks.filter(({ verdict }) => verdict === 'invalid');
  if (anomaly === 'isolation') return failed.some(({ isolation }) => isolation !== undefined);
  return failed.some(({ counts }) => (counts?.[anomaly] ?? 0) > 0);
}

/** A finding passes on four of five seeds, unless its twin is invalid or a run has no verdict. */
export function score({ name }: Finding, all: readonly Run[]): Score {
  const runs = all.filter(({ finding }) => finding.name === name);
  const seeds = runs.filter(({ isTwin }) => !isTwin);
  const seconds = seeds
    .filter(({ hasAnomaly }) => hasAnomaly)
    .map((run) => run.seconds)
    .sort((a, b) => a - b);
  const found = seconds.filter((time) => time <= LIMIT_SECONDS).length;
  const twin = runs.find(({ isTwin }) => isTwin)?.verdict;
  const isReliable = found > 0 && 5 * found >= 4 * seeds.length;
  const passes = isReliable && twin !== 'invalid' && runs.every(({ verdict }) => verdict !== 'error');
  return { name, found, of: seeds.length, seconds, twin, passes };
}
