import type { Environment } from '../environment/environment.ts';
import type { Recorder } from '../history/recorder.ts';
import type { Policy } from '../nemesis/interface/policy.ts';
import type { HistoryCheck } from '../verdict/history-check.ts';
import type { Groups } from './load/plan-groups.ts';
import type { Output } from './output/progress.ts';
import type { CallGuard } from './setup/call-guard.ts';
import type { RunFolder } from './storing/run-folder.ts';

/** Starts a system-specific recording once the nodes run. Returns the function that ends the recording. */
export type RunObserver = (
  environment: Environment,
  recorder: Recorder,
  folder: RunFolder,
) => () => Promise<void>;

export interface RunDependencies {
  readonly observer: RunObserver | undefined;
  readonly environment: Environment;
  readonly groups: Groups;
  readonly guard: CallGuard;
  readonly check: HistoryCheck;
  readonly stopAtFirstViolation: boolean;
  readonly policy: Policy;
  /** How many operations must succeed, unless the generator decides how many there are. */
  readonly minOperations: number;
  readonly folder: RunFolder;
  readonly callTimeoutMs: number;
  readonly output: Output | undefined;
  readonly signal: AbortSignal | undefined;
  /** Aborting this signal ends the run, with the abort reason as the error. */
  readonly failure: AbortSignal | undefined;
  /** Called once, when a violation is found while the nodes run. */
  readonly onViolation: (() => void) | undefined;
}
