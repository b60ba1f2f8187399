import type { Finished } from './run-trials.ts';
import { expectedOf, isDefect } from './trial.ts';

/** The runs of one variant under one workload and, for a defect, on one node. */
export interface Cell {
  readonly runs: readonly Finished[];
  /** How many runs had the expected verdict. */
  readonly hits: number;
  readonly passes: boolean;
}

/** A defect must be INVALID in 9 runs of 10. The correct server must be VALID in 19 of 20, and UNKNOWN in the others. */
export function judge(finished: readonly Finished[]): Cell[] {
  const groups = new Map<string, Finished[]>();
  for (const run of finished) {
    const { variant, workload, node } = run.trial;
    const key = `${variant} ${workload} ${isDefect(variant) ? node : ''}`;
    groups.set(key, [...(groups.get(key) ?? []), run]);
  }
  return [...groups.values()].map((runs) => {
    const hits = runs.filter(({ trial, verdict }) => verdict === expectedOf(trial)).length;
    const passes = runs.some(({ trial }) => isDefect(trial.variant))
      ? 10 * hits >= 9 * runs.length
      : 20 * hits >= 19 * runs.length &&
        runs.every(({ verdict }) => verdict === 'valid' || verdict === 'unknown');
    return { runs, hits, passes };
  });
}
