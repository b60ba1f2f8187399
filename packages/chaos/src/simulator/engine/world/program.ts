import type {
  Clock,
  NodeEvent,
  NodeId,
  NodeInspection,
  RaftNode,
  StepWatch,
  Transport,
} from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';
import type { Storage } from '@seaworthy/storage-fs';
import type { PeerHooks } from '@seaworthy/transport-ws';

import type { EventLoop } from './event-loop.ts';
import type { Address, LaunchMode, LaunchOptions, RaftOptions } from './launch-options.ts';

/** What the simulated nodes run. */
export interface Program<Process extends SimulatedProcess> {
  /** Starts a process. The process must use time, randomness, disk and network only through `context`. */
  start(context: ProcessContext): Promise<Process>;
  /**
   * A digest of the process's state, which is equal on members that hold the same state. Undefined if the process
   * cannot provide one.
   */
  digest(process: Process): string | undefined;
}

/** A running instance of a {@link Program}. Operators change the membership by sending requests to its transport. */
export interface SimulatedProcess {
  /** Null until the process belongs to a cluster. */
  readonly node: RaftNode<unknown> | null;
  /** Shuts the process down gracefully. */
  stop(): Promise<void>;
}

/** What a process is started with. */
export interface ProcessContext {
  readonly name: NodeId;
  /** Differs from `name` on a computer that runs on a copy of another computer's disk. */
  readonly host: NodeId;
  readonly launch: LaunchMode;
  /** Closed once the process has ended. */
  readonly loop: EventLoop;
  readonly options: ProcessOptions;
  /** Null if the plan has connections: the process then opens its real listeners, over simulated TCP. */
  readonly createTransport: ((hooks: PeerHooks | null) => Transport) | null;
  /** Puts a warning for operators into the trace. */
  readonly onWarning: (message: string) => void;
}

/** The settings, ports and callbacks of a member. */
export interface ProcessOptions extends LaunchOptions, RaftOptions {
  readonly nodeId: NodeId;
  readonly dataDirectory: string;
  readonly listenPeers: Address;
  readonly watchSteps: (begin: NodeInspection) => StepWatch;
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly openStorage: () => Promise<Storage>;
  readonly onEvent: (event: NodeEvent) => void;
  /**
   * Called when the process cannot continue. A `MembershipError` counts as a refusal to run, which the operators react
   * to.
   */
  readonly onFailure: (error: Error) => void;
  /** Called when the cluster has removed the member. The node then stops the process. */
  readonly onRemoved?: () => void;
}
