import { chmod, copyFile, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { ChaosError } from '../../../../errors.ts';
import { temporaryFolder, type TemporaryFolder } from '../../process/cleanup/temporary-folder.ts';
import { CLOCK_SHIM, HOST_CLOCK, shimEnvironment, shimSetting } from '../../controls/clock/clock-control.ts';
import { needsCopy } from '../../controls/clock/faketime-obstacle.ts';
import {
  faketimeOffset,
  faketimeVariables,
  RENAMED,
  SITECUSTOMIZE,
  WAITS,
} from '../../controls/clock/faketime.ts';
import type { ClockSetting } from '../../environment.ts';
import { runIn, type Shell } from '../../shell.ts';
import type { SystemUnderTest } from '../../system.ts';
import { docker } from './docker-cli.ts';

const FOLDER = '/opt/seaworthy-clock';
const SHIM = `${FOLDER}/clock-shim.cjs`;
const SETTING = `${FOLDER}/setting.json`;
const FAKETIME = `${FOLDER}/faketime`;
/**
 * The path of the image's libfaketime after it has been patched with {@link WAITS}, and perhaps also with {@link
 * RENAMED}. Both variants have the same path, because the environment variables of a container cannot change.
 */
const LIBFAKETIME = `${FOLDER}/libfaketime.so.1`;

/**
 * How the clocks of one kind of program are set in a running container, from outside.
 *
 * Node.js programs preload the shim, which sets both the wall clock and the monotonic clock exactly. Other programs get
 * libfaketime, which is used only for the wall clock. There are two reasons for that limit. A faked monotonic clock
 * that is set back stops all timers until it has caught up. Also, libfaketime cannot change a rate together with an
 * offset while the program runs.
 */
export interface ClockFiles {
  /** For the environment of the program. */
  readonly variables: Readonly<Record<string, string>>;
  /** At least one of these files must exist in the image; empty if none is needed. */
  readonly needs: readonly string[];
  readonly setsMonotonic: boolean;
  /** A setting takes effect within this time. */
  readonly settleMs: number;
  /** The path and content of the file for a setting. Throws `fault_unsupported`. */
  file(
    setting: ClockSetting,
    sequence: number,
    sinceMs: number,
  ): { readonly path: string; readonly text: string };
}

export function clockFiles(runtime: SystemUnderTest['runtime'], keepsClocks = false): ClockFiles {
  if (keepsClocks) return noFiles;
  return runtime === 'node' ? shimFiles : faketimeFiles;
}

/**
 * Creates a folder in `directory` with the clock files that a node finds when it starts. They set its clocks to the
 * host's time.
 */
export async function stageClockFiles(directory: string): Promise<TemporaryFolder> {
  const folder = await temporaryFolder('clocks-', directory);
  const staged = (path: string): string => join(folder.path, basename(path));
  await chmod(folder.path, 0o755);
  await copyFile(CLOCK_SHIM, staged(SHIM));
  await writeFile(staged(SETTING), shimSetting(HOST_CLOCK, 0, 0));
  await writeFile(staged(FAKETIME), '+0\n');
  await writeFile(staged('sitecustomize.py'), SITECUSTOMIZE);
  return folder;
}

/**
 * The environment variables of a node's program: the variables for the clocks, and the node's `own` variables. Under
 * libfaketime, Python must also load {@link SITECUSTOMIZE}.
 */
export async function variablesWith(
  clock: ClockFiles,
  image: string,
  own: Readonly<Record<string, string>> = {},
): Promise<Record<string, string>> {
  const variables = { ...clock.variables, ...own };
  if (clock !== faketimeFiles) return variables;
  const ofImage = await docker([
    'image',
    'inspect',
    '-f',
    '{{range .Config.Env}}{{println .}}{{end}}',
    image,
  ]);
  const path = own['PYTHONPATH'] ?? /^PYTHONPATH=(.*)/m.exec(ofImage)?.[1];
  return { ...variables, PYTHONPATH: path ? `${FOLDER}:${path}` : FOLDER };
}

/**
 * Whether a container needs the library that is patched with {@link RENAMED}. If the container has Python, the check
 * first waits for `started`, since a script may run before the server. Otherwise it returns false at once.
 */
export async function needsRenamedLibrary(shell: Shell, started: () => Promise<unknown>): Promise<boolean> {
  try {
    await runIn(shell, ['sh', '-c', 'command -v python3 || command -v python']);
    await started();
    return await needsCopy(shell, FOLDER, 'all');
  } catch {
    // The container has no Python, or has exited.
    return false;
  }
}

/** Puts the files into a container that does not run. `staged`: the result of {@link stageClockFiles}. */
export async function installClockFiles(
  clock: ClockFiles,
  staged: string,
  container: string,
  isRenamed: boolean,
): Promise<void> {
  await docker(['cp', `${staged}/.`, `${container}:${FOLDER}`]);
  if (clock.needs.length === 0) return;
  const folder = await temporaryFolder('library-', dirname(staged));
  const copy = join(folder.path, basename(LIBFAKETIME));
  try {
    for (const library of clock.needs) {
      const isFound = await docker(['cp', '-L', `${container}:${library}`, copy]).then(
        () => true,
        () => false,
      );
      if (!isFound) continue;
      const bytes = await readFile(copy, 'latin1');
      await writeFile(
        copy,
        [...WAITS, ...(isRenamed ? RENAMED : [])].reduce(
          (text, [from, to]) => text.replaceAll(from, to),
          bytes,
        ),
        'latin1',
      );
      await chmod(copy, 0o644);
      await docker(['cp', copy, `${container}:${LIBFAKETIME}`]);
      return;
    }
  } finally {
    await folder.remove();
  }
}

const noFiles: ClockFiles = {
  variables: {},
  needs: [],
  setsMonotonic: false,
  settleMs: 0,
  file: () => {
    throw new ChaosError('fault_unsupported', 'the runner does not control the clocks of this system');
  },
};

const shimFiles: ClockFiles = {
  variables: shimEnvironment(SETTING, SHIM),
  needs: [],
  setsMonotonic: true,
  settleMs: 1000,
  file: (setting, sequence, sinceMs) => ({ path: SETTING, text: shimSetting(setting, sequence, sinceMs) }),
};

const faketimeFiles: ClockFiles = {
  variables: faketimeVariables(LIBFAKETIME, FAKETIME),
  needs: ['x86_64', 'aarch64', 'arm'].map((cpu) => `/usr/lib/${cpu}-linux-gnu/faketime/libfaketime.so.1`),
  setsMonotonic: false,
  settleMs: 3000,
  file: ({ offsetMs, rate }) => {
    if (rate !== 1)
      throw new ChaosError('fault_unsupported', 'libfaketime cannot change the rate of a running clock');
    return { path: FAKETIME, text: faketimeOffset(offsetMs) };
  },
};
