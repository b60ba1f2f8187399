import { warningListener } from '@seaworthy/core';

/**
 * Something an operator should know about although the store goes on.
 *
 * - `torn_tail`: the log ended in records that were being written when the process or the machine stopped. None of
 *   them was acknowledged; they were erased.
 * - `stale_file_removed`: a temporary file was left behind by an earlier process.
 * - `unexpected_file`: a file this package did not write lies among its files; it is left alone.
 * - `space_low`: there was no space for what the log has to write, or for its next segment; it is tried again and again.
 * - `descriptors_low`: a file could not be opened, since too many are; it is tried again and again.
 * - `log_damaged`, `snapshot_damaged`: what is stored is not what was written; the node goes on without it, and must get
 *   it from its peers.
 * - `set_aside`: a damaged file, or one that followed it, was renamed, and is kept until the next one is.
 * - `weak_lock`: the file system's own locks cannot be had here, so a lock file with a process id stands in for them.
 */
export interface StorageWarning {
  readonly code:
    | 'torn_tail'
    | 'stale_file_removed'
    | 'unexpected_file'
    | 'space_low'
    | 'descriptors_low'
    | 'log_damaged'
    | 'snapshot_damaged'
    | 'set_aside'
    | 'weak_lock';
  /** A sentence for people. */
  readonly message: string;
  readonly path: string;
}

/** Receives every {@link StorageWarning}. */
export type WarningListener = (warning: StorageWarning) => void;

const DANGERS: readonly StorageWarning['code'][] = [
  'log_damaged',
  'snapshot_damaged',
  'space_low',
  'descriptors_low',
];

/** The default listener, which turns warnings about lost data or a stalled log into process warnings. */
export function warnOfDanger(warning: StorageWarning): void {
  if (DANGERS.includes(warning.code)) warningListener(undefined)(warning);
}
