import type { Clock, LogStore, NodeId, Random, SnapshotStore, Transport } from '@seaworthy/core';
import type { DiskSpace, FileSystem, StorageOptions } from '@seaworthy/storage-fs';

import type { Note } from '../membership/member-record-store.ts';
import type { ObsoleteData } from '../membership/orchestration/judge-data.ts';
import type { Orchestrator } from '../membership/orchestration/orchestrator.ts';
import { peerTimeoutsFor } from '../membership/peer-timeouts.ts';
import type { PeerHooks } from '../membership/peers.ts';
import type { PeerTls } from '../tls/certificates.ts';
import type { Address } from '../util/address.ts';
import type { Warning } from '../util/warning.ts';
import type { EngineOptions } from './engine-options.ts';

/** An open data directory, as `openStorage` of `@seaworthy/storage-fs` gives it. */
export interface OpenStorage {
  readonly logStore: LogStore;
  readonly snapshotStore: SnapshotStore;
  /**
   * Stores the node's member record. Without it, the options alone define the members, and a wiped or
   * rolled-back directory goes unnoticed.
   */
  readonly note?: Note;
  /**
   * Stores the state that a replica had before the first entry. Without this note, the state machine must be in that
   * state at each start.
   */
  readonly initialState?: Note;
  /** Recent sync latency of the log, in milliseconds. Default: unknown. */
  syncMs?(): number;
  /** Returns the free and total disk space in bytes. If the method is missing or returns null, the space is unknown. */
  space?(): Promise<DiskSpace | null>;
  /** @internal A file or folder that was deleted while the storage is open; null if none was. */
  findMissing?(): Promise<string | null>;
  /** @internal Resolves once the compacted files of the log are gone, including those that were kept for reuse. */
  removeUnused?(): Promise<void>;
  /** Rereads all stored data, and yields an error for each problem that it finds. */
  scrub?(): AsyncIterable<Error>;
  close(): Promise<void>;
}

/** Nodes that find each other at addresses which may change, such as those behind a DNS name. */
export interface Discovery {
  readonly expect: number;
  readonly find: () => Promise<readonly string[]>;
}

/** How a node follows the system that starts and stops it. Requires {@link Discovery}. */
export interface Orchestration {
  readonly orchestrator: Orchestrator;
  /** Called when the node should be stopped, and started again without its data. */
  readonly onObsolete: (data: ObsoleteData) => void;
}

/**
 * How long a node without data and without peers listens for calls before it forms its own cluster. It waits because it
 * may be a wiped member of another cluster. A node on a random port cannot be such a member, and does not wait.
 */
export function peerDetectionMsAt(listenPeers: Address, electionTimeoutMs?: number): number {
  return listenPeers.port === 0 ? 0 : peerTimeoutsFor(electionTimeoutMs).detectionMs;
}

/** Six hours. */
export const DEFAULT_SCRUB_EVERY_MS: number = 6 * 3600 * 1000;

/** How a member is set up. `KvServerOptions` of `@seaworthy/kv-server` describes the options of the same names. */
export interface MemberOptions extends EngineOptions {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly members?: ReadonlyMap<string, Address>;
  readonly discover?: Discovery;
  readonly orchestration?: Orchestration | undefined;
  readonly join?: readonly string[];
  readonly joinAs: 'voter' | 'learner';
  readonly waitToBeAdded: boolean;
  readonly advertisePeers?: Address;
  readonly listenPeers: Address;
  readonly dataDirectory: string;
  readonly secret: string | Uint8Array | null;
  readonly secretOptional?: boolean | undefined;
  readonly peerTls?: PeerTls | undefined;
  readonly repair?: boolean;
  readonly scrubEveryMs: number;
  readonly peerDetectionMs: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem?: FileSystem;
  readonly onSync?: NonNullable<StorageOptions['onSync']>;
  /** @internal See `StorageOptions`. */
  readonly delaysCommits?: boolean;
  readonly openStorage?: () => Promise<OpenStorage>;
  readonly createTransport?: (hooks: PeerHooks | null) => Transport;
  readonly onWarning: (warning: Warning) => void;
  readonly onRemoved?: () => void;
  readonly onNewCluster?: () => void;
}
