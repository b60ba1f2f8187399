import { spawnSync } from 'node:child_process';
import { hostname } from 'node:os';

import { docker, dockerQuietly, lines } from './docker-cli.ts';

const RUN = 'seaworthy.chaos';
const OWNER = 'seaworthy.chaos.owner';

/** The labels of every container, network and named volume of a run. */
export function labelsOf(runId: string): Record<string, string> {
  return { [RUN]: runId, [OWNER]: `${hostname()}/${process.pid}` };
}

export function labelFlags(runId: string): string[] {
  return Object.entries(labelsOf(runId)).flatMap(([name, value]) => ['--label', `${name}=${value}`]);
}

/** Removes the containers of a run with their volumes, and its networks. */
export async function removeRun(runId: string): Promise<void> {
  const filter = ['--filter', `label=${RUN}=${runId}`];
  const containers = lines(await docker(['ps', '-aq', ...filter]));
  if (containers.length > 0) await docker(['rm', '-f', '-v', ...containers]);
  const networks = lines(await docker(['network', 'ls', '-q', ...filter]));
  if (networks.length > 0) await docker(['network', 'rm', ...networks]);
  const volumes = lines(await docker(['volume', 'ls', '-q', ...filter]));
  if (volumes.length > 0) await docker(['volume', 'rm', ...volumes]);
}

/** Like {@link removeRun}, for a process that is about to exit. Returns whether there was anything to remove. */
export function removeRunNow(runId: string): boolean {
  const run = (...args: readonly string[]): string[] => {
    const { stdout, error } = spawnSync('docker', args, { encoding: 'utf8', timeout: 20_000 });
    if (error !== undefined) throw error;
    return lines(stdout);
  };
  const filter = ['--filter', `label=${RUN}=${runId}`];
  const containers = run('ps', '-aq', ...filter);
  if (containers.length > 0) run('rm', '-f', '-v', ...containers);
  const networks = run('network', 'ls', '-q', ...filter);
  if (networks.length > 0) run('network', 'rm', ...networks);
  const volumes = run('volume', 'ls', '-q', ...filter);
  if (volumes.length > 0) run('volume', 'rm', ...volumes);
  return containers.length + networks.length + volumes.length > 0;
}

/**
 * Removes the containers and networks of runs whose process died without cleaning up; returns the ids of
 * those runs.
 */
export async function removeLeftovers(): Promise<string[]> {
  const format = ['--filter', `label=${RUN}`, '--format', `{{.Label "${RUN}"}} {{.Label "${OWNER}"}}`];
  const found = await Promise.all([
    dockerQuietly(['ps', '-a', ...format]),
    dockerQuietly(['network', 'ls', ...format]),
    dockerQuietly(['volume', 'ls', ...format]),
  ]);
  const dead = found
    .flatMap(lines)
    .map((line) => line.split(' '))
    .filter(([, owner]) => owner !== undefined && isDead(owner))
    .map(([runId]) => runId as string);
  const runs = [...new Set(dead)];
  // The watchdog of such a run may be removing it right now, and the engine refuses a second removal.
  for (const runId of runs) await removeRun(runId).catch(() => undefined);
  return runs;
}

function isDead(owner: string): boolean {
  const [host, pid] = owner.split('/');
  if (host !== hostname()) return false;
  try {
    process.kill(Number(pid), 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}
