/**
 * A load generator for a Seaworthy cluster, or for any system to compare it with.
 *
 * @packageDocumentation
 */
export type { LoadProgress } from './context.ts';
export type { HistogramJson } from './histogram.ts';
export type { LoadPlan, LoadPlanInput, Mix } from './plan.ts';
export type { ProcessMeter } from './recorder.ts';
export type { ErrorCounts, Latencies, LoadResult, RoundResult, Spread } from './result.ts';
export { runLoad, type RunOptions } from './run.ts';
export { seaworthyTarget } from './seaworthy-target.ts';
export {
  LoadError,
  type Done,
  type LoadConnection,
  type LoadTarget,
  type Operation,
  type OperationKind,
} from './target.ts';
