import { resolve } from 'node:path';

import {
  systemClock,
  systemRandom,
  type Clock,
  type LogStore,
  type Random,
  type SnapshotStore,
} from '@seaworthy/core';
import { isNodeId, warningListener, type OptionNames, whyUnknownOption } from '@seaworthy/core/internal';

import { DataDirectory } from './data-directory.ts';
import { attempt, StorageError } from './errors.ts';
import type { DiskSpace, FileLock, FileSystem } from './file-system/file-system.ts';
import { NodeFileSystem } from './file-system/node-file-system.ts';
import { PatientFileSystem } from './file-system/patient-file-system.ts';
import { UnsyncedFileSystem } from './file-system/unsynced-file-system.ts';
import { isClusterId, MAX_CLUSTER_ID_BYTES } from './identity.ts';
import { NoteFile, type Note } from './note.ts';
import { FileSnapshotStore } from './snapshot/file-snapshot-store.ts';
import { FileLogStore } from './wal/file-log-store.ts';
import { SyncGauge } from './wal/sync-gauge.ts';
import { warnOfDanger, type WarningListener } from './warnings.ts';

/**
 * How writes are synced. `group` uses one sync for all waiting writes, and `each` one sync per call. `none` never
 * syncs, which suits data that may be lost, and shows what durability costs.
 */
export type SyncMode = 'group' | 'each' | 'none';

const SYNC_MODES: readonly SyncMode[] = ['group', 'each', 'none'];

/** How {@link openStorage} opens a data directory. */
export interface StorageOptions {
  /** The data directory, which is created if it is missing. No other node may use it. */
  readonly directory: string;
  /** 1 to 128 bytes of visible text. A directory of another cluster is refused. */
  readonly clusterId: string;
  /** An id that `isNodeId` of `@seaworthy/core` accepts. A directory of another node is refused. */
  readonly nodeId: string;
  /** Default: the files of this machine. */
  readonly fileSystem?: FileSystem;
  /** Default: the random source of this machine. */
  readonly random?: Random;
  /** The size of a new segment of the log, in bytes, from 4 KiB to 1 GiB. Default 16 MiB. */
  readonly segmentBytes?: number;
  /**
   * How many bytes of zero-filled segments are prepared before they are needed; 0 for none. Preparing them reveals a
   * full disk early. Default: one segment.
   */
  readonly preallocateBytes?: number;
  /** The clock that schedules the retries on a full disk. Default: the clock of this machine. */
  readonly clock?: Clock;
  /**
   * @internal Whether a sync on a slow disk may wait a moment for more entries. The default is false, because with the
   * delay a write needs a timer, and would hang in a program's tests if they await it without advancing their clock.
   */
  readonly delaysCommits?: boolean;
  /** Default `group`. With `none`, a power cut may lose and damage anything. */
  readonly sync?: SyncMode;
  /**
   * Whether to open a directory with a damaged log or snapshot, and continue without the damaged part. Use it only for
   * a node that can fetch the missing part from its peers, and that respects `StoredLog.lost`. The default is false, in
   * which case such a directory is refused.
   */
  readonly repair?: boolean;
  /** Receives warnings for the operator. Default: damage and shortages are printed to standard error. */
  readonly onWarning?: WarningListener;
  /** Receives the duration of each sync of the log or of a snapshot, in milliseconds. It must not throw. */
  readonly onSync?: (what: 'log' | 'snapshot', ms: number) => void;
}

/** An open data directory. */
export interface Storage extends AsyncDisposable {
  readonly logStore: LogStore;
  readonly snapshotStore: SnapshotStore;
  readonly note: Note;
  /** @internal A second note, of any size, in which `@seaworthy/replica` keeps the state before the first entry. */
  readonly initialState?: Note;
  /**
   * Whether the next segment of the log could not be created, for lack of disk space or of a file descriptor. The log
   * keeps writing to its remaining space, which is meant for votes and entries in flight. Once that space is used up,
   * calls to the log wait, so a program should stop proposing before then. The log tries to create the segment again
   * every second, and whenever a segment was removed.
   */
  isSpaceLow(): boolean;
  /**
   * How long the disk takes to make a write of the log durable, in milliseconds. This is a moving average of the last
   * few syncs, or the time that the current sync has taken so far if that is longer. It is 0 before the first sync, and
   * does not change without writes. The call is cheap.
   */
  syncMs(): number;
  /** The space on the disk that holds the directory. Null if the system does not report it. */
  space(): Promise<DiskSpace | null>;
  /**
   * @internal Returns the path of an essential file or folder that was deleted while the storage is open, or null. Such
   * a deletion would otherwise go unnoticed, because writes to open files still succeed.
   */
  findMissing?(): Promise<string | null>;
  /** @internal Resolves once the compacted files of the log are gone, including those that were kept for reuse. */
  removeUnused?(): Promise<void>;
  /**
   * Reads all stored data again while the store keeps working, and yields the damage that it finds. Run it in the
   * background from time to time. With `repair`, a damaged snapshot is set aside. To replace a damaged part of the log,
   * take a new snapshot of the state in memory. To replace a damaged note, write it again.
   */
  scrub(): AsyncIterable<StorageError>;
  /**
   * Closes the log, abandons any snapshot that is being written, closes the note and releases the lock, in this order.
   * Each step runs even if an earlier step fails. Safe to call twice.
   */
  close(): Promise<void>;
}

/** How long a call outside the log waits for a file descriptor, in milliseconds. */
const PATIENCE_MS = 5000;

const KIB = 1024;
const DEFAULT_SEGMENT_BYTES = 16 * KIB * KIB;
const MIN_SEGMENT_BYTES = 4 * KIB;
const MAX_SEGMENT_BYTES = KIB * KIB * KIB;

/**
 * Opens a node's data directory, or makes a new one. Fails with a {@link StorageError} of code `invalid_argument`,
 * `locked`, `not_a_directory`, `not_writable`, `foreign_files`, `wrong_cluster`, `wrong_node`, `unknown_format`,
 * `corrupt_identity`, `corrupt_log` (the log is missing), `corrupt_snapshot` (the snapshots are missing), `disk_full`,
 * `sync_failed` or `io_failed`. The log itself is read, verified and repaired by `logStore.load()`.
 */
export async function openStorage(options: StorageOptions): Promise<Storage> {
  checkOptions(options);
  const { clusterId, nodeId, segmentBytes = DEFAULT_SEGMENT_BYTES, random = systemRandom } = options;
  const { repair = false, sync = 'group' } = options;
  const onWarning = warningListener(options.onWarning ?? warnOfDanger);
  const clock = options.clock ?? systemClock;
  const given = options.fileSystem ?? new NodeFileSystem();
  const disk = sync === 'none' ? new UnsyncedFileSystem(given) : given;
  // Calls for snapshots and notes stop waiting for a file descriptor, because their callers can retry. The log waits
  // indefinitely, since a failure of the log would stop the node.
  const fileSystem = new PatientFileSystem(disk, clock, onWarning, PATIENCE_MS);
  const ofLog = new PatientFileSystem(disk, clock, onWarning, Infinity);
  const identity = { clusterId, nodeId };
  const data = new DataDirectory({
    path: resolve(options.directory),
    fileSystem,
    identity,
    random,
    segmentBytes,
    onWarning,
  });
  const lock = await data.open();
  try {
    // At every start, because an operator may have made the directory, and Kubernetes opens it to `fsGroup` at each mount.
    for (const path of [data.path, data.log, data.snapshots])
      await attempt('restrict the permissions of', path, async () => await given.makePrivate?.(path));
    const snapshotStore = new FileSnapshotStore({
      fileSystem,
      directory: data.snapshots,
      clusterId,
      onWarning,
      repair,
      measureSync: (run) => new SyncGauge(clock, (ms) => options.onSync?.('snapshot', ms)).measure(run),
    });
    await snapshotStore.recover();
    const logStore = new FileLogStore({
      fileSystem: ofLog,
      directory: data.log,
      identity,
      random,
      segmentBytes,
      segmentsAhead: Math.ceil((options.preallocateBytes ?? segmentBytes) / segmentBytes),
      clock,
      syncEach: sync === 'each',
      delaysCommits: sync === 'group' && options.delaysCommits === true,
      onSync: (ms) => options.onSync?.('log', ms),
      onWarning,
      repair: repair ? { newestSnapshot: () => snapshotStore.newestIndex() } : null,
    });
    const note = new NoteFile(fileSystem, data.note);
    const initialState = new NoteFile(fileSystem, data.initialState, Infinity);
    const space = async (): Promise<DiskSpace | null> => (await given.space?.(data.log)) ?? null;
    return {
      ...storageOf(logStore, snapshotStore, { note, initialState }, fileSystem, lock),
      space,
      findMissing: () => data.findMissing(),
      removeUnused: () => logStore.removeUnused(),
    };
  } catch (error) {
    await lock.release().catch(() => undefined);
    throw error;
  }
}

function storageOf(
  logStore: FileLogStore,
  snapshotStore: FileSnapshotStore,
  notes: { readonly note: NoteFile; readonly initialState: NoteFile },
  fileSystem: PatientFileSystem,
  lock: FileLock,
): Omit<Storage, 'space'> {
  let closing: Promise<void> | null = null;
  const closeAll = async (): Promise<void> => {
    fileSystem.giveUp();
    try {
      await logStore.close();
    } finally {
      await snapshotStore.abortWrites();
      await notes.note.close();
      await notes.initialState.close();
      await lock.release();
    }
  };
  const close = (): Promise<void> => (closing ??= closeAll());
  async function* scrub(): AsyncGenerator<StorageError, void, undefined> {
    yield* logStore.scrub();
    yield* snapshotStore.scrub();
    yield* notes.note.scrub();
  }
  const isSpaceLow = (): boolean => logStore.isSpaceLow();
  const syncMs = (): number => logStore.syncMs();
  return {
    logStore,
    snapshotStore,
    ...notes,
    isSpaceLow,
    syncMs,
    scrub,
    close,
    [Symbol.asyncDispose]: close,
  };
}

const OPTION_NAMES: OptionNames<StorageOptions> = {
  directory: true,
  clusterId: true,
  nodeId: true,
  fileSystem: true,
  random: true,
  segmentBytes: true,
  preallocateBytes: true,
  clock: true,
  delaysCommits: true,
  sync: true,
  repair: true,
  onWarning: true,
  onSync: true,
};

function checkOptions(options: StorageOptions): void {
  const given: unknown = options;
  if (typeof given !== 'object' || given === null)
    throw new StorageError('invalid_argument', 'expected options: { directory, clusterId, nodeId }', {
      path: '',
    });
  const { directory, clusterId, nodeId, segmentBytes = DEFAULT_SEGMENT_BYTES, sync = 'group' } = options;
  const { preallocateBytes = segmentBytes } = options;
  const unknown = whyUnknownOption('openStorage', options, OPTION_NAMES);
  if (unknown !== null) throw new StorageError('invalid_argument', unknown, { path: String(directory) });
  const refuse = (expected: string): never => {
    throw new StorageError('invalid_argument', `expected ${expected}`, { path: String(directory) });
  };
  if (typeof directory !== 'string' || directory === '' || directory.includes('\0'))
    refuse('a directory: a path that is not empty');
  if (typeof clusterId !== 'string' || !isClusterId(clusterId))
    refuse(
      `a cluster id of 1 to ${MAX_CLUSTER_ID_BYTES} bytes of visible text, got ${JSON.stringify(clusterId)}`,
    );
  if (typeof nodeId !== 'string' || !isNodeId(nodeId))
    refuse(
      `a node id of 1 to 63 letters, digits, dots, underscores and hyphens, a letter or digit first, got ${JSON.stringify(nodeId)}`,
    );
  if (
    !Number.isSafeInteger(segmentBytes) ||
    segmentBytes < MIN_SEGMENT_BYTES ||
    segmentBytes > MAX_SEGMENT_BYTES
  )
    refuse(`segmentBytes from ${MIN_SEGMENT_BYTES} to ${MAX_SEGMENT_BYTES}, got ${segmentBytes}`);
  if (!Number.isSafeInteger(preallocateBytes) || preallocateBytes < 0 || preallocateBytes > MAX_SEGMENT_BYTES)
    refuse(`preallocateBytes from 0 to ${MAX_SEGMENT_BYTES}, got ${preallocateBytes}`);
  // The type is checked because any string is truthy, even "false", and would allow a log to be truncated.
  const repair: unknown = options.repair;
  if (typeof repair === 'string' && repair !== 'true' && repair !== '')
    refuse(`repair to be true or false, got ${JSON.stringify(repair)}`);
  if (!SYNC_MODES.includes(sync))
    refuse(`sync to be one of ${SYNC_MODES.join(', ')}, got ${JSON.stringify(sync)}`);
}
