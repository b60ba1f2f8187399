import { warningListener } from '@seaworthy/core/internal';

/**
 * A condition that an operator should know about, although the store keeps working.
 *
 * - `torn_tail`: the log ended in records that were being written when the process or the machine stopped. None of them
 *   had been acknowledged, and they were erased.
 * - `stale_file_removed`: a temporary file that an earlier process left behind was removed.
 * - `unexpected_file`: the directory contains a file that this package did not write. The file is left alone.
 * - `space_low`: the disk had no space for a write of the log, or for the next segment. The log keeps retrying.
 * - `descriptors_low`: a file could not be opened, because too many files are open. The store keeps retrying.
 * - `log_damaged`, `snapshot_damaged`: the stored data differ from what was written. The node continues without the
 *   damaged data, and must fetch them from its peers.
 * - `set_aside`: a damaged file, or a file that followed it in the log, was renamed. It is kept until the next time
 *   that a file is set aside.
 * - `weak_lock`: the file system's own locks are unavailable, so a lock file with a process id is used instead.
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
  /** A human-readable description. */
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
