import { StorageError, type Storage } from '@seaworthy/storage-fs';
import { inspectStorage } from '@seaworthy/storage-fs/internal';

import { messageOf, ReplicaError } from '../errors.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import { chunksOf } from '../machine/snapshot.ts';
import { openFiles } from '../node/open-directory.ts';
import { decodeRecord } from '../membership/member-record.ts';
import { founderOf } from './founder.ts';
import { keepLog, type KeptLog } from './keep-log.ts';
import { dropOldLog, firstIndexAfter, succeed, verifySnapshot } from './succession.ts';
import { survivorOf, type Survivor } from './survivor.ts';
import type { DirectoryOptions } from './types.ts';

/** How many entries are applied at a time, so that their results do not pile up in memory. */
const REPLAY_ENTRIES = 1_024;

/** Inspects the directory of the member that the options name, and changes nothing. */
export async function inspectDirectory(options: DirectoryOptions): Promise<Survivor> {
  const { dataDirectory: path, fileSystem, clusterId, id } = options;
  const inspection = await inspectStorage(path, fileSystem);
  const { clusterId: cluster = clusterId, nodeId: name = id } = inspection.identity ?? {};
  const refuse = (
    code: 'wrong_cluster' | 'wrong_node',
    what: string,
    found: string,
    expected: string,
  ): never => {
    const message = `${path} belongs to ${what} ${JSON.stringify(found)}, expected ${JSON.stringify(expected)}`;
    throw new StorageError(code, message, { path });
  };
  if (cluster !== clusterId) refuse('wrong_cluster', 'cluster', cluster, clusterId);
  if (name !== id) refuse('wrong_node', 'node', name, id);
  return survivorOf(path, inspection);
}

/**
 * Makes the member the only voter of a new cluster, which keeps everything in the member's log. Resolves with a
 * description of the directory as it was before. The state machine is created only once the directory is locked, since
 * a running member may be using the same files.
 */
export async function recoverDirectory(
  makeMachine: () => ReplicatedMachine,
  options: DirectoryOptions,
): Promise<Survivor> {
  const survivor = await inspectDirectory(options);
  // Damaged data are accepted as they are: no peer is left to repair them from.
  const storage = await openFiles(options, true);
  let claimed: ReplicatedMachine | undefined;
  try {
    const machine = makeMachine();
    machine.claim();
    claimed = machine;
    const log = await keepLog(storage);
    const index = firstIndexAfter(log.kept.index, options);
    await replay(machine, storage, log, await committedIn(storage));
    const founder = founderOf(survivor, options.members?.keys() ?? []);
    const meta = await succeed(storage, { founder, log, index }, chunksOf(machine.snapshot()), options);
    // Verify the snapshot before dropping the old log, which may be the last copy of the data.
    await verifySnapshot(() => machine, storage, meta, options).catch((cause: unknown) => {
      throw cause instanceof StorageError ? cause : cannotRestoreOwn(cause);
    });
    await dropOldLog(storage, meta);
    return { ...survivor, position: log.kept };
  } finally {
    claimed?.release();
    await storage.close();
  }
}

async function replay(
  machine: ReplicatedMachine,
  storage: Storage,
  { snapshot, entries, kept }: KeptLog,
  committed: number,
): Promise<void> {
  if ((snapshot?.index ?? 0) + entries.length !== kept.index)
    throw new ReplicaError(
      'not_recoverable',
      'the beginning of the log is missing, and no snapshot covers it',
    );
  if (snapshot === null) await resetToInitialState(machine, storage);
  else await machine.restore(storage.snapshotStore.read(snapshot));
  const commands = entries.filter(({ kind }) => kind === 'command');
  for (let at = 0; at < commands.length; at += REPLAY_ENTRIES)
    machine.apply(commands.slice(at, at + REPLAY_ENTRIES));
  // Entries after `committed` may never have been committed, and the lost majority may have used their indexes for
  // other commands. End their sessions, so that no retry gets their results.
  machine.endSessionsOf(commands.filter(({ index }) => index > committed));
}

/**
 * Restores the stored initial state, because a state machine that keeps its state on disk has already applied the log.
 * Directories of earlier releases have no stored initial state.
 */
async function resetToInitialState(machine: ReplicatedMachine, { initialState }: Storage): Promise<void> {
  const bytes = await initialState?.read().catch((cause: unknown) => {
    if (!(cause instanceof StorageError) || cause.code !== 'corrupt_note') throw cause;
    throw new ReplicaError(
      'not_recoverable',
      `${cause.message}. Remove that file, and recover with a state machine in its initial state, as it was before the first command`,
      { cause },
    );
  });
  if (bytes instanceof Uint8Array) await machine.restore(chunksOf(bytes));
}

/** The index up to which the member record knows the log to be committed; 0 if the record is damaged. */
async function committedIn({ note }: Storage): Promise<number> {
  const bytes = await note.read().catch((error: unknown) => {
    if (error instanceof StorageError && error.code === 'corrupt_note') return null;
    throw error;
  });
  return bytes === null ? 0 : (decodeRecord(bytes).marks?.committed.index ?? 0);
}

function cannotRestoreOwn(cause: unknown): ReplicaError {
  return new ReplicaError(
    'invalid_state_machine',
    `the state machine cannot restore its own snapshot: ${messageOf(cause)}. The log is kept. Correct the state machine, and recover again`,
    { cause },
  );
}
