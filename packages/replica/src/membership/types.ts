import type { Clock, Random } from '@seaworthy/core';

import type { Address } from '../util/address.ts';
import type { Remedies } from '../util/remedies.ts';
import type { BootstrapMode, BootstrapOptions } from './bootstrap.ts';
import type { MembershipError } from './errors.ts';
import type { PeerTimeouts } from './peer-timeouts.ts';

/** The commands that a program writes even while no client is active. */
export interface Housekeeping {
  readonly includes: (command: Uint8Array) => boolean;
  /** A command that changes nothing, and that any member may propose. */
  readonly noOp: Uint8Array;
}

/** The traits that differ between the two programs that run members, which are the server and `startReplica`. */
export interface ProgramTraits extends Pick<BootstrapOptions, 'assertMayFound'> {
  readonly clientUrl: () => string;
  /** The feature level of the cluster. */
  readonly level: () => number;
  /** The newest feature level that this node knows. */
  readonly newestLevel: number;
  /** The version of the program, as reported to peers. */
  readonly release: string;
  /** Builds this node's report for the live page. */
  readonly report: (since: number) => unknown;
  readonly remedies: Remedies;
  /** Whether a listed node joins a cluster that does not know it. If false, such a list is refused. */
  readonly listAddsMembers: boolean;
  /** Whether a log without a member record is adopted as legacy data. If false, such a log is refused. */
  readonly adoptsLegacyData: boolean;
  /**
   * Whether the program answers reads without a leader. Such a program must be able to tell when, after a crash, its
   * state is again as recent as it was before.
   */
  readonly servesLocalReads?: boolean;
  /** This node's memory for the replicated state, in bytes. Default: unknown. */
  readonly stateMemory?: number | undefined;
  /**
   * Returns the reason why a node with this `stateMemory` cannot hold the data and must not be admitted, or null if it
   * can. By default, every node is admitted.
   */
  readonly whyTooSmall?: (stateMemory: number) => string | null;
}

export interface MembershipOptions extends ProgramTraits {
  /** Default: the program writes no housekeeping commands. */
  readonly housekeeping?: Housekeeping | undefined;
  readonly name: string;
  readonly clusterId: string;
  /** Where peers reach this node. */
  readonly address: () => string;
  /** The address on which this node listens for peers; null if the node is configured to advertise another address. */
  readonly listening: (() => Address) | null;
  /** The peer addresses that `--cluster` lists, by name. Without that flag, only this node is listed. */
  readonly listed: ReadonlyMap<string, string>;
  /** How the node finds or forms its cluster if it has no data. */
  readonly mode: BootstrapMode;
  /**
   * How long a node waits before it forms a cluster alone. During this time, it listens for calls from peers that count
   * it as a member of their cluster.
   */
  readonly peerDetectionMs: number;
  /** Whether entries are synced before they are acknowledged. Otherwise a power failure looks like a rollback. */
  readonly isDurable: boolean;
  readonly timeouts: PeerTimeouts;
  readonly clock: Clock;
  readonly random: Random;
  /** Receives messages about what the node is waiting for, and about its progress. */
  readonly onWaiting: (what: string) => void;
  /** Receives a problem that needs an operator, but does not stop the node. */
  readonly onWarning: (code: 'rival_cluster' | 'no_peer_named', message: string) => void;
  /** Called when the node must stop. */
  readonly onRefused: (error: MembershipError) => void;
  readonly onRemoved: (() => void) | null;
  /** Whether a removed node keeps running, without Raft, until it may join again. If false, it refuses to start. */
  readonly rejoins?: boolean;
  readonly onNewCluster?: BootstrapOptions['onNewCluster'];
}
