import { closeSync, openSync, readSync, statSync } from 'node:fs';

const START_BYTES = 4_096;

/** Matches the start of a page that `--html` wrote. */
export const PICTURE_START: RegExp =
  /^<!doctype html>\n[^]*<meta http-equiv="Content-Security-Policy" [^]*<title>(?:Valid|Invalid|Unknown): /;

/**
 * Whether writing to `path` would destroy anything but earlier output of the same kind, whose start `ownStart` matches.
 * A device, a pipe and an empty file hold nothing to destroy.
 */
export function holdsOtherData(path: string, ownStart: RegExp): boolean {
  let size = 0;
  try {
    const stats = statSync(path);
    size = stats.isFile() ? stats.size : 0;
    return size > 0 && !ownStart.test(startOf(path));
  } catch {
    // A file that cannot be read may hold anything. If the path cannot even be found, the write reports why.
    return size > 0;
  }
}

function startOf(path: string): string {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(START_BYTES);
    return bytes.toString('utf8', 0, readSync(file, bytes));
  } finally {
    closeSync(file);
  }
}
