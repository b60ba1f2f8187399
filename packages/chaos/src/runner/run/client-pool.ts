import type { NodeAddress } from '../environment/environment.ts';
import type { Operation } from '../history/operation.ts';

/** The clients of all processes, of either kind. */
export interface ClientPool {
  /** Includes the client's set-up. */
  open(nodes: readonly NodeAddress[], now: AbortSignal): Promise<void>;
  /** The node that the process talks to, if the runner chooses it. */
  nodeOf(process: number): string | undefined;
  /** Resolves to what the client returned, unvalidated. A rejection leaves the outcome unknown. */
  invoke(process: number, operation: Operation, now: AbortSignal): Promise<unknown>;
  /** Adds a process that talks to the first of `nodes` alone, as far as the client lets the runner choose. */
  addReader(process: number, nodes: readonly NodeAddress[]): Promise<void>;
  /** Lets the process try another node. */
  moveOn(process: number): void;
  /** Includes the client's tear-down. */
  close(): Promise<void>;
}

/** The deadline of a client's lifecycle calls, such as `open` and `close`. */
export const LIFECYCLE_MS = 30_000;
/** The pause before a set-up, an initial or a final operation is tried again. */
export const RETRY_MS = 100;
