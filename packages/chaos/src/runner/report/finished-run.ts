import type { ExperimentRecord, Results } from '../verdict/results.ts';

/** A run with its verdict, as `runExperiment` returns it. */
export interface FinishedRun {
  readonly folder: { readonly path: string };
  readonly experiment: ExperimentRecord;
  readonly results: Results;
}

/**
 * Keeps only the first few lines, because a broken system may have thousands of similar violations. `results.json` has
 * them all.
 */
export function firstFew(lines: readonly string[], most = 10): string[] {
  if (lines.length <= most + 1) return [...lines];
  return [...lines.slice(0, most), `and ${lines.length - most} more in results.json`];
}
