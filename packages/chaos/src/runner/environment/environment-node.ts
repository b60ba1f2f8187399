import type { ProcessCount, Shutdown } from './environment.ts';

/**
 * A node of a built-in environment. `BaseEnvironment` forwards the methods of the same names in `Environment` to it,
 * and they are documented there.
 */
export interface EnvironmentNode {
  kill(): Promise<void>;
  shutDown(signal?: AbortSignal): Promise<Shutdown>;
  restart(): Promise<void>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  processes(): Promise<ProcessCount | undefined>;
  listens(): Promise<boolean>;
  readonly logFile: string;
}
