import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { describe, expect, it, onTestFinished } from 'vitest';

import { docker, lines } from '../docker/docker-cli.ts';
import { readProcessTable, readProcFile } from '../processes/process-table.ts';
import { stateOf } from '../testing/process-state.test.support.ts';
import { until } from '../testing/stand-in.test.support.ts';

const RUNNER = fileURLToPath(new URL('runner.test.support.ts', import.meta.url));
const SOURCE = ['--conditions', '@seaworthy/source', '--import', import.meta.resolve('tsx')];

interface Runner {
  readonly pid: number;
  readonly runId: string;
  /** Waits until the runner's children, the watchdog among them, and all processes of its nodes have ended. */
  ended(): Promise<void>;
  /** What is in the folder of the run, without random suffixes. */
  folders(): readonly string[];
}

async function startRunner(environment: 'local' | 'docker'): Promise<Runner> {
  const runId = `test-${randomUUID()}`;
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-watchdog-'));
  const child = spawn(process.execPath, [...SOURCE, RUNNER, environment, runId, directory], {
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
  onTestFinished(() => {
    child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  });
  const paused = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next();
  expect(paused.value).toBe('{"running":0,"stopped":3}');
  const pids = (readProcessTable() ?? [])
    .filter(({ pid, parent }) => parent === child.pid || readProcFile(pid, 'cmdline').includes(runId))
    .map(({ pid }) => pid);
  if (environment === 'local') expect(pids.filter((pid) => stateOf(pid) === 'T')).toHaveLength(3);
  return {
    pid: child.pid as number,
    runId,
    ended: async () =>
      void (await until('all processes to end', async () => pids.every((pid) => stateOf(pid) === 'gone'))),
    folders: () => readdirSync(directory).map((name) => name.replace(/-.*/, '')),
  };
}

describe.runIf(process.platform === 'linux')('after SIGKILL', () => {
  it.each([
    ['the runner', 1],
    ['its process group', -1],
  ])('of %s, no process and no temporary folder is left', async (_, sign) => {
    const runner = await startRunner('local');
    expect(runner.folders()).toEqual(expect.arrayContaining(['data', 'scratch']));
    process.kill(sign * runner.pid, 'SIGKILL');
    await runner.ended();
    expect(runner.folders()).toEqual(['kept', 'logs']);
  });

  it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
    'no container, network or volume is left',
    async () => {
      const runner = await startRunner('docker');
      const ofRun = ['-q', '--filter', `label=seaworthy.chaos=${runner.runId}`];
      const containers = lines(await docker(['ps', ...ofRun]));
      const volumes = lines(
        await docker(['inspect', '-f', '{{range .Mounts}}{{.Name}}{{end}}', ...containers]),
      );
      expect(volumes).toHaveLength(2);
      process.kill(-runner.pid, 'SIGKILL');
      await runner.ended();
      expect(await docker(['ps', '-a', ...ofRun])).toBe('');
      expect(await docker(['network', 'ls', ...ofRun])).toBe('');
      expect(lines(await docker(['volume', 'ls', '-q'])).filter((name) => volumes.includes(name))).toEqual(
        [],
      );
      expect(runner.folders()).toEqual(['kept', 'logs']);
    },
  );
});
