import { NodeFileSystem } from '@seaworthy/storage-fs/internal';
import { z } from 'zod';

import { ReplicaError } from '../errors.ts';
import { describe } from '../machine/check-machine.ts';
import { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import { inspectDirectory, recoverDirectory } from '../recovery/recover.ts';
import { restoreDirectory } from '../recovery/restore.ts';
import type { DirectoryOptions } from '../recovery/types.ts';
import { checkOptions } from './check-options.ts';
import { memberOptionsBeforeStart } from './settings.ts';
import { withRemedy } from './storage-remedies.ts';
import type { ReplicaOptions } from './types.ts';

/** What a data directory contributes to a new cluster. */
export interface Recovery {
  /**
   * The term of its last entry. Among several survivors, the most up to date is the one with the highest term, or with
   * the highest index if the terms are equal.
   */
  readonly term: number;
  /** The index of its last entry. */
  readonly index: number;
  /** Why entries may be missing from it; empty if it is intact. */
  readonly damage: readonly string[];
}

/**
 * Creates a new cluster from the bytes of `replica.backup()`. Call it on one member, with the same options as for
 * `startReplica` and a directory without data. Then start that member, and start the other members with empty
 * directories.
 *
 * Rejects with a `ReplicaError`, a `StorageError`, or the error that `backup` throws. After a failure, the directory
 * has no data.
 */
export async function restoreReplica<Machine extends AnyStateMachine>(
  options: ReplicaOptions<Machine>,
  backup: AsyncIterable<Uint8Array> | Uint8Array,
): Promise<void> {
  const directory = directoryOptionsOf(options, 'restoreReplica');
  try {
    const { stateMachine } = options;
    // A machine that is given as an object is meant for the later start, and must not be changed here.
    const makeMachine = typeof stateMachine === 'function' ? () => new ReplicatedMachine(stateMachine) : null;
    await restoreDirectory(chunksOf(backup), makeMachine, directory);
  } catch (cause) {
    throw withRemedy(cause);
  }
}

/**
 * Creates a new cluster from the data of one member, after a majority has been lost permanently. Call it on that member
 * while it is stopped, with the same options as for `startReplica`. Then start that member, and start the other members
 * with empty directories. With `dryRun`, it only reports what the directory holds.
 *
 * Rejects with a `ReplicaError` or a `StorageError`. After a failure, the data are still there, and the call can be
 * repeated.
 */
export async function recoverReplica<Machine extends AnyStateMachine>(
  options: ReplicaOptions<Machine>,
  how: { readonly dryRun?: boolean } = {},
): Promise<Recovery> {
  const directory = directoryOptionsOf(options, 'recoverReplica');
  try {
    const { position, damage } = isDryRun(how)
      ? await inspectDirectory(directory)
      : await recoverDirectory(() => new ReplicatedMachine(options.stateMachine), directory);
    return { term: position.term, index: position.index, damage };
  } catch (cause) {
    throw withRemedy(cause);
  }
}

function directoryOptionsOf(options: ReplicaOptions<AnyStateMachine>, caller: string): DirectoryOptions {
  const member = memberOptionsBeforeStart(checkOptions(options, caller));
  return { ...member, fileSystem: member.fileSystem ?? new NodeFileSystem() };
}

/** Strict, because a misspelled option must not turn a dry run into a real recovery. */
function isDryRun(how: unknown): boolean {
  const parsed = z.strictObject({ dryRun: z.boolean().optional() }).safeParse(how);
  if (parsed.success) return parsed.data.dryRun === true;
  throw new ReplicaError(
    'invalid_argument',
    `the second argument of recoverReplica is { dryRun: true }, or is left out; got ${describe(how)}`,
  );
}

async function* chunksOf(backup: unknown): AsyncIterable<unknown> {
  if (backup instanceof Uint8Array) yield backup;
  else if (typeof backup === 'object' && backup !== null && Symbol.asyncIterator in backup)
    yield* backup as AsyncIterable<unknown>;
  else
    throw new ReplicaError(
      'invalid_argument',
      `restoreReplica takes the bytes of a backup, or a stream of them such as createReadStream(file); got ${describe(backup)}`,
    );
}
