import { RaftError } from '@seaworthy/core';
import { MembershipError, ReplicaError } from '@seaworthy/replica/internal';
import { StorageError, type StorageErrorCode } from '@seaworthy/storage-fs';
import { TransportError } from '@seaworthy/transport-ws';

import { UnreadableEntryError } from '../machine/entries/level.ts';
import { SnapshotError } from '../machine/snapshot/snapshot-records.ts';

/** The daemon's exit codes. They follow sysexits(3) where it has a suitable code. */
export const EXIT = {
  ok: 0,
  /** The configuration is wrong. */
  configuration: 64,
  /** The data is corrupt, belongs to another node, cluster or release, or contradicts the options. */
  data: 65,
  /** An address is in use or unavailable. */
  address: 69,
  /** A bug in this program. */
  internal: 70,
  /** The data directory cannot be written to, or another process holds it. */
  directory: 73,
  /** The disk failed. Unsynced writes were not acknowledged, and the process does not retry. */
  disk: 74,
  /** A running node has read damaged data. At its next start, it fetches intact copies from the other nodes. */
  repairable: 75,
} as const;

/** A failure whose exit code is already known from its cause. */
export class ExitError extends Error {
  readonly exitCode: number;

  constructor(exitCode: number, message: string, cause: unknown) {
    super(message, { cause });
    this.exitCode = exitCode;
  }
}

const STORAGE: Readonly<Record<StorageErrorCode, number>> = {
  invalid_argument: EXIT.configuration,
  locked: EXIT.directory,
  not_a_directory: EXIT.directory,
  not_writable: EXIT.directory,
  foreign_files: EXIT.data,
  wrong_cluster: EXIT.data,
  wrong_node: EXIT.data,
  unknown_format: EXIT.data,
  corrupt_identity: EXIT.data,
  corrupt_note: EXIT.data,
  corrupt_log: EXIT.data,
  corrupt_snapshot: EXIT.data,
  snapshot_not_found: EXIT.data,
  disk_full: EXIT.disk,
  sync_failed: EXIT.disk,
  io_failed: EXIT.disk,
  superseded: EXIT.internal,
  closed: EXIT.internal,
};

const ADDRESS_ERRORS: ReadonlySet<unknown> = new Set([
  'EADDRINUSE',
  'EADDRNOTAVAIL',
  'EACCES',
  'ENOTFOUND',
  'EAI_AGAIN',
]);

/** The exit code for the first known error in the chain of causes. */
export function exitCodeOf(error: unknown): number {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const code = knownCode(cause);
    if (code !== null) return code;
  }
  return EXIT.internal;
}

/** Whether the error or one of its causes reports damage to the log or a snapshot, which `--repair` can fix. */
export function isRepairableDamage(error: unknown): boolean {
  return hasCause(error, 'corrupt_log', 'corrupt_snapshot');
}

/** Whether the first `StorageError` in the chain of causes has one of these codes. */
export function hasCause(error: unknown, ...codes: readonly StorageErrorCode[]): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause)
    if (cause instanceof StorageError) return codes.includes(cause.code);
  return false;
}

function knownCode(error: Error): number | null {
  if (error instanceof ExitError) return error.exitCode;
  if (error instanceof StorageError) return STORAGE[error.code];
  if (error instanceof SnapshotError || error instanceof MembershipError) return EXIT.data;
  if (error instanceof ReplicaError)
    return error.code === 'invalid_argument' ? EXIT.configuration : EXIT.data;
  if (error instanceof UnreadableEntryError) return EXIT.data;
  if (error instanceof RaftError && error.code === 'corrupt_state') return EXIT.data;
  if (error instanceof RaftError && error.code === 'invalid_argument') return EXIT.configuration;
  if (error instanceof TransportError && error.code === 'listen_failed') return EXIT.address;
  if (error instanceof TransportError && error.code === 'invalid_argument') return EXIT.configuration;
  if ('syscall' in error && error.syscall === 'open') return EXIT.directory;
  if ('syscall' in error && 'code' in error && ADDRESS_ERRORS.has(error.code)) return EXIT.address;
  return null;
}
