// A daemon leaves its parent and its session. It is recognized by a random number that all processes of a node inherit, in two
// places: in the environment, and as the limit of file locks. Programs such as Redis and nginx overwrite their environment, but
// not that limit, which Linux shows to every user and has not enforced since 2.4.25.
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { HAS_PROC, readProcFile } from './process-table.ts';

const VARIABLE = 'CHAOS_NODE_MARKER';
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

/** The same command with the marker. `prlimit` replaces itself by the program, so there is no further process. */
export function withMarker({ program, args, env }: Launch, marker: number): Launch {
  const marked = { ...env, [VARIABLE]: String(marker) };
  const limit = `--locks=${marker}:`;
  hasPrlimit ??= HAS_PROC && spawnSync(PRLIMIT, [limit, 'true'], { stdio: 'ignore' }).status === 0;
  // A missing program is spawned directly, because only then `spawn` reports it.
  if (!hasPrlimit || !isExecutable(program, env['PATH'] ?? '')) return { program, args, env: marked };
  return { program: PRLIMIT, args: [limit, '--', program, ...args], env: marked };
}

export function hasMarker(pid: number, marker: number): boolean {
  if (!HAS_PROC) return false;
  if (/^Max file locks +(\d+)/m.exec(readProcFile(pid, 'limits'))?.[1] === String(marker)) return true;
  return readProcFile(pid, 'environ').split('\0').includes(`${VARIABLE}=${marker}`);
}

function isExecutable(program: string, path: string): boolean {
  const files = program.includes('/') ? [program] : path.split(delimiter).map((each) => join(each, program));
  return files.some((file) => {
    try {
      accessSync(file, constants.X_OK);
      return statSync(file).isFile();
    } catch {
      return false;
    }
  });
}
