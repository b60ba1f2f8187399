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
  /** Equal on members that hold the same state; undefined if the process cannot say. */
  digest(process: Process): string | undefined;
}

/** A running instance of a {@link Program}. Operators change the members by sending requests to its transport. */
export interface SimulatedProcess {
  /** Null until the process belongs to a cluster. */
  readonly node: RaftNode<unknown> | null;
  /** Shuts the process down gracefully. */
  stop(): Promise<void>;
}

/** What a process is started with. */
export interface ProcessContext {
  readonly name: NodeId;
  /** Differs from `name` on a computer that runs a copy of another's disk. */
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
  /** Without `note` for a node of release 0.1.0. */
  readonly openStorage: () => Promise<Omit<Storage, 'note'> & Partial<Pick<Storage, 'note'>>>;
  readonly onEvent: (event: NodeEvent) => void;
  /** The process cannot continue. A `MembershipError` is a refusal, to which operators react. */
  readonly onFailure: (error: Error) => void;
  /** The cluster has removed the member; the node then stops the process. */
  readonly onRemoved?: () => void;
}
