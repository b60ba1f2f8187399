import type { Cancel, ClientClock } from '../system/ports.ts';
import type { Engine } from './engine.ts';
import type { LoadPlan } from './plan.ts';
import type { ProcessMeter, Recorder } from './recorder.ts';
import type { RoundResult } from './result.ts';
import type { LoadConnection } from './target.ts';

/** The progress of a running load. */
export interface LoadProgress {
  readonly phase: 'fill' | 'warm-up' | 'round';
  /** The number of the round, starting at 1. It is 0 in the other phases. */
  readonly round: number;
  /** Time since the phase began. */
  readonly seconds: number;
  /** Operations that succeeded and failed in this phase so far. */
  readonly operations: number;
  readonly failures: number;
}

/** The state shared by all phases of a load. */
export interface LoadContext {
  readonly plan: LoadPlan;
  readonly connections: readonly LoadConnection[];
  readonly clock: ClientClock;
  readonly meter: ProcessMeter;
  readonly signal: AbortSignal | undefined;
  /** Resolves when the signal is aborted. */
  readonly aborted: Promise<void>;
  /** How long to wait for the operations that are still open at the end of the load. */
  readonly drainMs: number;
  readonly onProgress: (progress: LoadProgress) => void;
  readonly onRound: (result: RoundResult, round: number) => void;
}

const PROGRESS_MS = 1000;
/** The extra wait for open operations after an abort, or after `drainMs` has passed. */
const FINAL_DRAIN_MS = 1000;

/** Reports a phase's progress every second, until the returned function is called. */
export function reportProgress(
  { clock, onProgress }: LoadContext,
  phase: LoadProgress['phase'],
  round: number,
  recorder: Recorder,
): Cancel {
  const since = clock.monotonicNow();
  const report = (): void => {
    const { operations, failures } = recorder;
    onProgress({ phase, round, seconds: (clock.monotonicNow() - since) / 1000, operations, failures });
    cancel = clock.schedule(PROGRESS_MS, report);
  };
  let cancel = clock.schedule(PROGRESS_MS, report);
  return () => {
    cancel();
  };
}

/** Waits for `ms` milliseconds, or until one of `others` is settled. */
export async function waitAtMost(
  clock: ClientClock,
  ms: number,
  ...others: readonly Promise<void>[]
): Promise<void> {
  let cancel: Cancel | undefined;
  const time = new Promise<void>((resolve) => (cancel = clock.schedule(ms, resolve)));
  await Promise.race([time, ...others]);
  cancel?.();
}

/** Stops the engine and waits for open operations; returns the number that were abandoned. */
export async function drain({ clock, drainMs, aborted }: LoadContext, engine: Engine): Promise<number> {
  engine.stop();
  await waitAtMost(clock, drainMs, engine.drained, aborted);
  if (engine.open > 0) await waitAtMost(clock, FINAL_DRAIN_MS, engine.drained);
  engine.abandon();
  return engine.open;
}
