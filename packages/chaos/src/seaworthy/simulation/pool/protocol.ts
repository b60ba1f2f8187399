import type { Plan, RunResult } from '../plan.ts';

/** A request to a worker: run a plan, and write its trace to a file if one is named. */
export interface Job {
  readonly id: number;
  readonly plan: Plan;
  readonly traceFile: string | null;
}

/** A worker's response: the result, or the error that was thrown. */
export type Answer =
  { readonly id: number; readonly result: RunResult } | { readonly id: number; readonly error: string };

/** The function with which a worker runs a plan. It is {@link simulate}, except in tests. */
export type Engine = (
  plan: Plan,
  options?: { readonly trace?: (line: string) => void; readonly onProgress?: () => void },
) => Promise<RunResult>;
