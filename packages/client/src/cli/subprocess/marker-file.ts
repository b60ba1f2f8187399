import { closeSync, openSync, readlinkSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * The descriptor under which a command inherits the marker file. Shell scripts use descriptors up
 * to 9 themselves.
 */
export const MARKER_DESCRIPTOR = 19;

/** An empty, deleted file that a command inherits open. Processes that clear their environment still have it. */
export interface MarkerFile {
  /** The caller closes it once the command has been started. */
  readonly descriptor: number;
  /** The link target shown in `/proc/PID/fd`. */
  readonly link: string;
}

/** Null where the system has no `/proc`, or no temporary directory that can be written. */
export function openMarkerFile(name: string): MarkerFile | null {
  const path = join(tmpdir(), name);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'wx', 0o600);
    unlinkSync(path);
    return { descriptor, link: readlinkSync(`/proc/self/fd/${descriptor}`) };
  } catch {
    if (descriptor !== undefined) closeSync(descriptor);
    return null;
  }
}

export function hasMarkerFile(id: number, { link }: MarkerFile): boolean {
  try {
    return readlinkSync(`/proc/${id}/fd/${MARKER_DESCRIPTOR}`) === link;
  } catch {
    // The process has no such descriptor, is another user's, or has ended.
    return false;
  }
}
