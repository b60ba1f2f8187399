import type { NodeEvent, NodeStatus } from '@seaworthy/core';

import type { ConvergedEvent, DivergedEvent } from '../digest/types.ts';
import type { ProposalId } from '../errors.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import type { CallOptions, ProposeOptions } from '../proposals/types.ts';

/** How a replica is set up. All times are in milliseconds. */
export interface ReplicaOptions<Machine extends AnyStateMachine> {
  /** This member's name: 1 to 63 letters, digits, dots, underscores and hyphens. */
  readonly id: string;
  /**
   * The members by name, with their addresses (`host:port`), this one included. A new cluster forms once all have been
   * seen. A node that a running cluster does not know joins it.
   */
  readonly cluster: Readonly<Record<string, string>>;
  readonly dataDirectory: string;
  /** In its initial state; or a function that makes one. */
  readonly stateMachine: Machine | (() => Machine);
  /** The least time between two comparisons of the members' states; 0 for never. Default 1,000. */
  readonly compareEveryMs?: number;
  /** Hears every event from the first on. */
  readonly onEvent?: (event: ReplicaEvent) => void;
}

export type { CallOptions, ProposalId, ProposeOptions };

/** What happens on a replica, as it happens. */
export type ReplicaEvent =
  | NodeEvent
  | DivergedEvent
  | ConvergedEvent
  /** All members know this level now. */
  | { readonly type: 'level'; readonly level: number }
  /** Something that an operator should read, such as whom a new cluster waits for. */
  | { readonly type: 'warning'; readonly code: string; readonly message: string };

/** One member of a replicated state machine. Every method works on any member. */
export interface Replica<Machine extends AnyStateMachine> extends AsyncDisposable {
  /** The local copy, which may be behind; {@link Replica.read} is not. Only `apply` may change it. */
  readonly stateMachine: Machine;
  /** The level of the cluster, as far as this member has applied the log. */
  readonly level: number;
  /** Resolves with the command's result once it is committed and applied here. Retries by itself, exactly once. */
  propose(command: CommandOf<Machine>, options?: ProposeOptions): Promise<ResultOf<Machine>>;
  /** A linearizable read: calls `query` once the local copy has everything that was acknowledged before this call. */
  read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value>;
  /** Opens a session for a client that retries through other members. */
  openSession(options?: CallOptions): Promise<number>;
  /** Resolves once this member belongs to a cluster that has a leader. */
  ready(options?: CallOptions): Promise<void>;
  /** Null until this member belongs to a cluster. */
  status(): NodeStatus | null;
  /** Hands leadership over, lets the calls in flight end, and closes disk and network. Safe to call twice. */
  stop(): Promise<void>;
}
