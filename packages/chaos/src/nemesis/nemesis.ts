import type { Environment } from '../environment/environment.ts';
import type { Recorder } from '../history/recorder.ts';

/** What a nemesis may use, and must keep to. */
export interface NemesisContext {
  readonly environment: Environment;
  readonly recorder: Recorder;
  /** Who leads, as far as can be seen from outside. */
  readonly leader: () => string | undefined;
  /** Milliseconds since the start of the main phase. */
  readonly elapsedMs: () => number;
  /** Aborted when no further fault is to begin. */
  readonly signal: AbortSignal;
  /** The time limit of the run, which {@link Nemesis.overtimeMs} does not change. */
  readonly timeLimitMs?: number;
}

/** Hurts the cluster while clients use it. */
export interface Nemesis {
  /** The kinds of faults it injects. The run is inconclusive unless a fault of each is recorded as `installed`. */
  readonly names: readonly string[];
  /** Replaces `names` where the kinds depend on what the environment and its system support. Called once the nodes are up. */
  namesIn?(environment: Environment): Promise<readonly string[]>;
  /** Its signal is aborted so long after the time limit; until `run` has resolved, the clients go on. Default 0. */
  readonly overtimeMs?: number;
  /** Runs its schedule and undoes every fault of it; resolves early once the signal is aborted. */
  run(context: NemesisContext): Promise<void>;
}
