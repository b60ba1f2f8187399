// A daemon leaves its parent and its session. It is recognized by a random number that all processes of a node inherit. The number
// is in three places, because each can be lost:
// - the environment, which Redis and nginx overwrite;
// - the limit of file locks, which Linux has not enforced since 2.4.25, and which `su -` resets along with the environment;
// - the name of a deleted file that is open as descriptor 3, which many daemons close.
import { randomInt } from 'node:crypto';
import { openSync, readlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

import { findProgram } from '../find-program.ts';
import { HAS_PROC, readProcFile } from './process-table.ts';
import { runCommandSync } from './run-command.ts';

export const MARKER_VARIABLE = 'CHAOS_NODE_MARKER';
const PRLIMIT = '/usr/bin/prlimit';

export interface Launch {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

let hasPrlimit: boolean | undefined;

export function newMarker(): number {
  return randomInt(2 ** 40, 2 ** 48);
}

/** The marker as an entry of the environment. */
export function markerAssignment(marker: number): string {
  return `${MARKER_VARIABLE}=${marker}`;
}

/** Returns the same command with the marker attached. `prlimit` execs the program, so it adds no extra process. */
export function withMarker({ program, args, env }: Launch, marker: number): Launch {
  const marked = { ...env, [MARKER_VARIABLE]: String(marker) };
  const limit = `--locks=${marker}:`;
  hasPrlimit ??= HAS_PROC && runCommandSync([PRLIMIT, limit, 'true']).code === 0;
  // A missing program is spawned without `prlimit`, because `spawn` would otherwise not report that it is missing.
  if (!hasPrlimit || findProgram(program, env['PATH'] ?? '') === undefined)
    return { program, args, env: marked };
  return { program: PRLIMIT, args: [limit, '--', program, ...args], env: marked };
}

/**
 * Opens the marker file that a node is given as descriptor 3. `folder` must be writable. Returns undefined without
 * `/proc`, since the marker could not be read back then.
 */
export function openMarkerFile(folder: string, marker: number): number | undefined {
  if (!HAS_PROC) return undefined;
  const path = join(folder, `${MARKER_VARIABLE}-${marker}`);
  const file = openSync(path, 'wx');
  unlinkSync(path);
  return file;
}

export function hasMarker(pid: number, marker: number): boolean {
  if (!HAS_PROC) return false;
  if (/^Max file locks +(\d+)/m.exec(readProcFile(pid, 'limits'))?.[1] === String(marker)) return true;
  if (readProcFile(pid, 'environ').split('\0').includes(markerAssignment(marker))) return true;
  try {
    return readlinkSync(`/proc/${pid}/fd/3`).endsWith(`/${MARKER_VARIABLE}-${marker} (deleted)`);
  } catch {
    return false;
  }
}
