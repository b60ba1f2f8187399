// Runs `seaworthy backup --continuous` as a user would.
import { createInterface } from 'node:readline';

import { withDeadline } from '@seaworthy/test-support';
import { spawnProgram, stop } from '@seaworthy/test-support/servers';

import { bin } from '../parts/commands.mjs';

/** Long enough for the base of the largest store. */
const START_MS = 300_000;

/** Resolves once the archive has its first base and is up to date. The archiver's warnings go to standard error. */
export async function startArchiver({ endpoints }, { location, keyFile }, env = {}) {
  const args = ['backup', location, '--continuous', '--key-file', keyFile, '--json'];
  const child = spawnProgram(
    process.execPath,
    [bin('client/bin/seaworthy.js'), ...args, '--endpoints', endpoints.join(',')],
    { stdio: ['ignore', 'pipe', 'inherit'], env: { ...process.env, ...env } },
  );
  const { promise: current, resolve, reject } = Promise.withResolvers();
  createInterface(child.stdout).on('line', (line) => {
    if (JSON.parse(line).type === 'current') resolve();
  });
  child.once('exit', (code, signal) => reject(new Error(`the archiver ended with ${code ?? signal}`)));
  await withDeadline(`${location} to be up to date`, current, { timeoutMs: START_MS });
  return { pid: child.pid, [Symbol.asyncDispose]: () => stop([child], 'SIGTERM') };
}
