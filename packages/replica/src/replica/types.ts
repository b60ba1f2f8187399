import type { Clock, NodeEvent, NodeStatus, Random } from '@seaworthy/core';
import type { FileSystem } from '@seaworthy/storage-fs';

import type { ConvergedEvent, DivergedEvent } from '../digest/types.ts';
import type { ProposalId } from '../errors.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import type { CallOptions, ProposeOptions } from '../proposals/types.ts';

/**
 * Mutual TLS between the members. A certificate needs the usages `serverAuth` and `clientAuth`. It must be valid for
 * the host that `cluster` lists for its member. If `name` is set, it must be valid for that name instead.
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
   * The addresses (`host:port`) of all members by name, including this member. As a string, the list is written
   * `a=host:port,b=host:port`. A new cluster forms once all listed members have been seen. If the cluster is already
   * running and does not know this node, the node joins it.
   */
  readonly cluster: Readonly<Record<string, string>> | ReadonlyMap<string, string> | string;
  /** The directory for this member's data, which is created if it is missing. No other member may use it. */
  readonly dataDirectory: string;
  /** A state machine in its initial state, or a function that creates one. */
  readonly stateMachine: Machine | (() => Machine);
  /**
   * When the log is applied. By default, and with `'after'`, that happens when the program first calls an asynchronous
   * method of the replica other than `stop`, or after ten election timeouts without such a call. With `'before'`, the
   * commands that this member knew to be committed are applied before `startReplica` resolves.
   */
  readonly replay?: 'before' | 'after' | undefined;
  /** Members and directories with another cluster id are refused. Default `default`. */
  readonly clusterId?: string | undefined;
  /** The address to bind (`host:port`), such as `0.0.0.0:7001`. Default: this member's address in `cluster`. */
  readonly listen?: string | undefined;
  /**
   * A secret of at least 16 bytes that all members share. It authenticates the members, but does not encrypt the
   * traffic.
   */
  readonly secret?: string | undefined;
  readonly tls?: ReplicaTls | undefined;
  /** Allows an address other than loopback without `secret` or `tls`. */
  readonly insecure?: boolean | undefined;
  /** The interval between the leader's heartbeats. Default 100. */
  readonly heartbeatMs?: number;
  /**
   * A member starts an election if it has not heard from a leader for a random time between this value and twice this
   * value. Default 500.
   */
  readonly electionTimeoutMs?: number;
  /** A snapshot is taken after this many entries. Default 1,000,000. */
  readonly snapshotEveryEntries?: number;
  /**
   * A snapshot is also taken after this many bytes of commands. Default: 64 MiB or more, depending on the size of the
   * last snapshot.
   */
  readonly snapshotEveryBytes?: number;
  /** How many entries stay in the log although a snapshot covers them, for members that lag a little. Default 1,000. */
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
  /** The minimum time between two comparisons of the members' states. 0 turns comparisons off. Default 1,000. */
  readonly compareEveryMs?: number;
  /**
   * Receives every event, starting with the first. Without a listener, failures, divergence and serious warnings go to
   * `process.emitWarning`.
   */
  readonly onEvent?: (event: ReplicaEvent) => void;
}

export type { CallOptions, ProposalId, ProposeOptions };

/** An event that a replica reports as it happens. */
export type ReplicaEvent =
  | NodeEvent
  | DivergedEvent
  | ConvergedEvent
  /** All members know this level now. */
  | { readonly type: 'level'; readonly level: number }
  /** A message that an operator should read, such as which members a new cluster is waiting for. */
  | { readonly type: 'warning'; readonly code: string; readonly message: string };

/** A member as the leader sees it. */
export interface ReplicaMember {
  /** The member's name. For a member that joined later or lost its disk, the name has a suffix. */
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
  /**
   * Fires when this member learns that its term is over, or when it stops. Another member may have become the leader
   * shortly before the signal fires.
   */
  readonly signal: AbortSignal;
  /**
   * Like {@link Replica.propose}, but the command enters the log in this term or not at all. It therefore never runs
   * after the work of a later term has started. The call waits for as long as the term lasts, and an `outcome_unknown`
   * error from it has no `retry`.
   */
  readonly propose: (
    command: CommandOf<Machine>,
    options?: Pick<ProposeOptions, 'level'>,
  ) => Promise<ResultOf<Machine>>;
}

/** One member of a replicated state machine. Every method works on any member. */
export interface Replica<Machine extends AnyStateMachine> extends AsyncDisposable {
  /**
   * The local state, which may be stale. Use {@link Replica.read} to read the current state. Only `apply` may change
   * the state. After a restart, this property throws `replay_pending` until the log has been applied, so await
   * {@link Replica.ready} first. It throws `stopped` once the state machine has made the replica fail.
   */
  readonly stateMachine: Machine;
  /** The level of the cluster, according to the entries that this member has applied. */
  readonly level: number;
  /**
   * Resolves with the command's result once it is committed and applied on this member. It retries automatically, with
   * exactly-once semantics.
   */
  propose(command: CommandOf<Machine>, options?: ProposeOptions): Promise<ResultOf<Machine>>;
  /**
   * A linearizable read: calls `query` once the local state has everything that was acknowledged before this call.
   * Resolves with a deep copy of what `query` returns, which must not contain functions or instances of your classes.
   * It may contain primitives, plain objects, arrays, `Map`, `Set`, `Date`, `Buffer`, `ArrayBuffer` and typed arrays.
   * Like the `work` of {@link Replica.whileLeader}, `query` runs in the `AsyncLocalStorage` context of its caller.
   */
  read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value>;
  /** Opens a session for a client that retries through other members. */
  openSession(options?: CallOptions): Promise<number>;
  /** Closes a session and frees its answers. The session's commands are refused from then on. Safe to call twice. */
  closeSession(session: number, options?: CallOptions): Promise<void>;
  /** Resolves once this member belongs to a cluster that has a leader. */
  ready(options?: CallOptions): Promise<void>;
  /**
   * Calls `work` in each term in which this member leads, once it has applied all commands of earlier terms. Resolves
   * when the replica stops. If `work` fails before its signal has fired, the call rejects with that error, and `work`
   * is not called again.
   */
  whileLeader(work: (leadership: Leadership<Machine>) => unknown): Promise<void>;
  /**
   * Takes a snapshot of everything that this member has applied, which lets the member shorten its log. Resolves once
   * the snapshot is on disk.
   */
  takeSnapshot(): Promise<void>;
  /** This member's metrics, in the text format of Prometheus. */
  metrics(): string;
  /**
   * Streams a backup for `restoreReplica`. The backup includes everything that was acknowledged before its first chunk
   * is requested. `options` limit the wait for a leader.
   */
  backup(options?: CallOptions): AsyncIterable<Uint8Array>;
  /** Null until this member belongs to a cluster. */
  status(): NodeStatus | null;
  /**
   * Lists the members. Without a leader, the list is this member's own view, in which no other member counts as active.
   */
  members(options?: CallOptions): Promise<readonly ReplicaMember[]>;
  /**
   * Removes a member, by name or id, unless the remaining members would have no majority. `options` limit the wait for
   * a leader.
   */
  removeMember(member: string, options?: CallOptions): Promise<void>;
  /** Makes `to` the leader. Without `to`, any other voter becomes the leader. `options` limit the wait for a leader. */
  transferLeadership(to?: string, options?: CallOptions): Promise<void>;
  /**
   * Settles when the replica has ended. It resolves after `stop` or after this member's removal, and rejects with the
   * cause if the replica fails.
   */
  readonly closed: Promise<void>;
  /**
   * Gives the calls in flight 2.5 seconds to finish, hands over leadership, and closes the disk and the network. Safe
   * to call twice.
   */
  stop(): Promise<void>;
}
