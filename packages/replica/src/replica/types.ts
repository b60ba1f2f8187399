import type { Clock, NodeEvent, NodeStatus, Random } from '@seaworthy/core';
import type { FileSystem } from '@seaworthy/storage-fs';

import type { ConvergedEvent, DivergedEvent } from '../digest/types.ts';
import type { ProposalId } from '../errors.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import type { CallOptions, ProposeOptions } from '../proposals/types.ts';

/**
 * Mutual TLS between the members. A certificate needs the usages `serverAuth` and `clientAuth`. It must include its
 * member's host in `cluster`, or `name` if that is set.
 */
export type ReplicaTls = (
  | {
      /** Holds `tls.crt`, `tls.key`, `ca.crt`, and perhaps `ca.crl`. They are read again every ten seconds. */
      readonly directory: string;
    }
  | {
      readonly cert: string | Uint8Array;
      readonly key: string | Uint8Array;
      readonly ca: string | Uint8Array;
      readonly crl?: string | Uint8Array | undefined;
    }
) & { readonly name?: string | undefined };

/** How a replica is set up. All times are in milliseconds. */
export interface ReplicaOptions<Machine extends AnyStateMachine> {
  /** This member's name: 1 to 63 letters, digits, dots, underscores and hyphens. */
  readonly id: string;
  /**
   * The members by name, with their addresses (`host:port`), this one included. A new cluster forms once all have been
   * seen. A node that a running cluster does not know joins it. As a string: `a=host:port,b=host:port`.
   */
  readonly cluster: Readonly<Record<string, string>> | ReadonlyMap<string, string> | string;
  /** The directory for this member's data, which is created if it is missing. No other member may use it. */
  readonly dataDirectory: string;
  /** A state machine in its initial state, or a function that creates one. */
  readonly stateMachine: Machine | (() => Machine);
  /**
   * When a restart applies the log. Use `'before'`: the state is then complete when `startReplica` resolves. Use
   * `'after'` only if `apply` needs something that the program sets up after that call. Without the option, the log is
   * applied before the call resolves, and a second time afterwards if `apply` threw or a stored digest differs.
   */
  readonly replay?: 'before' | 'after' | undefined;
  /** Members and directories with another cluster id are refused. Default `default`. */
  readonly clusterId?: string | undefined;
  /** The address to bind (`host:port`), such as `0.0.0.0:7001`. Default: this member's address in `cluster`. */
  readonly listen?: string | undefined;
  /** At least 16 bytes that all members share. It proves membership, and does not encrypt. */
  readonly secret?: string | undefined;
  readonly tls?: ReplicaTls | undefined;
  /** Allows an address other than loopback without `secret` or `tls`. */
  readonly insecure?: boolean | undefined;
  /** The interval between the leader's heartbeats. Default 100. */
  readonly heartbeatMs?: number;
  /**
   * A member campaigns after it has heard no leader for a random time between this value and twice this value. Default
   * 500.
   */
  readonly electionTimeoutMs?: number;
  /** A snapshot is taken after this many entries. Default 1,000,000. */
  readonly snapshotEveryEntries?: number;
  /**
   * A snapshot is also taken after this many bytes of commands. Default: 64 MiB or more, depending on the size of the
   * last snapshot.
   */
  readonly snapshotEveryBytes?: number;
  /** How many entries that a snapshot covers stay in the log, for members that lag a little. Default 1,000. */
  readonly keepEntries?: number;
  /** The size of a file of the log. Default 16 MiB. */
  readonly segmentBytes?: number;
  /** How often all stored data are read again and verified; 0 for never. Default six hours. */
  readonly scrubEveryMs?: number;
  /** For tests. Default: the clock of this machine. */
  readonly clock?: Clock;
  /** For tests. Default: the random source of this machine. */
  readonly random?: Random;
  /** For tests. Default: the files of this machine. */
  readonly fileSystem?: FileSystem;
  /** The least time between two comparisons of the members' states; 0 for never. Default 1,000. */
  readonly compareEveryMs?: number;
  /**
   * Receives every event, starting with the first. Without a listener, failures, divergence and serious warnings go to
   * `process.emitWarning`.
   */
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

/** A member as the leader sees it. */
export interface ReplicaMember {
  /** The name; for a member that joined later or lost its disk, the name with a suffix. */
  readonly id: string;
  readonly name: string;
  /** A `learner` is catching up. A `leaving` member votes until its removal is over. */
  readonly role: 'voter' | 'learner' | 'leaving';
  readonly leader: boolean;
  readonly address: string | null;
  /** Whether it answered the leader within an election timeout. */
  readonly active: boolean;
}

/** One term in which a member leads. Its fields may be destructured. */
export interface Leadership<Machine extends AnyStateMachine> {
  readonly term: number;
  /** Fires when this member learns that its term is over, or stops. Another member may lead a little earlier. */
  readonly signal: AbortSignal;
  /**
   * As {@link Replica.propose}, but the command enters the log in this term or not at all, so it never runs after the work
   * of a later term has started. It waits for as long as the term lasts, and its `outcome_unknown` has no `retry`.
   */
  readonly propose: (
    command: CommandOf<Machine>,
    options?: Pick<ProposeOptions, 'level'>,
  ) => Promise<ResultOf<Machine>>;
}

/** One member of a replicated state machine. Every method works on any member. */
export interface Replica<Machine extends AnyStateMachine> extends AsyncDisposable {
  /** The local state, which may be stale. Use {@link Replica.read} for a current one. Only `apply` may change it. */
  readonly stateMachine: Machine;
  /** The level of the cluster, as far as this member has applied the log. */
  readonly level: number;
  /**
   * Resolves with the command's result once it is committed and applied on this member. It retries automatically, and
   * the command runs at most once.
   */
  propose(command: CommandOf<Machine>, options?: ProposeOptions): Promise<ResultOf<Machine>>;
  /** A linearizable read: calls `query` once the local copy has everything that was acknowledged before this call. */
  read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value>;
  /** Opens a session for a client that retries through other members. */
  openSession(options?: CallOptions): Promise<number>;
  /** Frees a session with its answers. Its commands are refused from then on. Safe to call twice. */
  closeSession(session: number, options?: CallOptions): Promise<void>;
  /** Resolves once this member belongs to a cluster that has a leader. */
  ready(options?: CallOptions): Promise<void>;
  /**
   * Calls `work` in each term in which this member leads, once it has applied all commands of earlier terms. Resolves
   * when the replica stops. If `work` fails before its signal has fired, the call rejects with that error, and `work`
   * is not called again.
   */
  whileLeader(work: (leadership: Leadership<Machine>) => unknown): Promise<void>;
  /** Resolves once a snapshot of all that this member has applied is on its disk, which shortens its log. */
  takeSnapshot(): Promise<void>;
  /** This member's metrics, in the text format of Prometheus. */
  metrics(): string;
  /**
   * The bytes of a backup for `restoreReplica`, with everything that was acknowledged before the first chunk is asked for.
   * `options` bound the wait for a leader.
   */
  backup(options?: CallOptions): AsyncIterable<Uint8Array>;
  /** Null until this member belongs to a cluster. */
  status(): NodeStatus | null;
  /**
   * Lists the members. Without a leader, the list is this member's own view, in which no other member counts as active.
   */
  members(options?: CallOptions): Promise<readonly ReplicaMember[]>;
  /** Removes a member, by name or id, unless the others would have no majority. `options` bound the wait for a leader. */
  removeMember(member: string, options?: CallOptions): Promise<void>;
  /** Makes `to` the leader, or else any other voter. `options` bound the wait for a leader. */
  transferLeadership(to?: string, options?: CallOptions): Promise<void>;
  /** Settles when the replica has ended: resolves after `stop` or its removal, and rejects with the cause of a failure. */
  readonly closed: Promise<void>;
  /** Lets the calls in flight end, hands leadership over, and closes disk and network. Safe to call twice. */
  stop(): Promise<void>;
}
