import { closeSync, openSync, readlinkSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * The descriptor under which a command inherits the marker file. Shell scripts use descriptors up
 * to 9 themselves.
 */
export const MARKER_DESCRIPTOR = 19;

/**
 * An empty, deleted file that a command inherits as an open descriptor. It identifies the command's descendants even if
 * they clear their environment.
 */
export interface MarkerFile {
  /** The caller closes it once the command has been started. */
  readonly descriptor: number;
  /** The link target shown in `/proc/PID/fd`. */
  readonly link: string;
}

/** Returns null if the system has no `/proc`, or no writable temporary directory. */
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
    // The process has no such descriptor, belongs to another user, or has ended.
    return false;
  }
}
