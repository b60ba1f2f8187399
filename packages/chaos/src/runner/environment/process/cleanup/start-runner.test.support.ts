import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { programArgs, TestProcess, until } from '@seaworthy/test-support';
import { expect, onTestFinished } from 'vitest';

import { readProcessTable, readProcFile } from '../process-table.ts';
import { stateOf } from '../../testing/process-state.test.support.ts';

const RUNNER = programArgs(new URL('runner.test.support.ts', import.meta.url));

export interface Runner {
  readonly pid: number;
  readonly runId: string;
  /** Waits until the runner's children, the watchdog among them, and all processes of its nodes have ended. */
  ended(): Promise<void>;
  /** What is in the folder of the run, without random suffixes. */
  folders(): readonly string[];
}

/** Starts `runner.test.support.ts`, and resolves when one of its two nodes is paused. */
export async function startRunner(environment: 'local' | 'namespaces' | 'docker'): Promise<Runner> {
  const runId = `test-${randomUUID()}`;
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-watchdog-'));
  const runner = new TestProcess(process.execPath, [...RUNNER, environment, runId, directory], {
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
  const { child } = runner;
  onTestFinished(() => {
    child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  });
  const paused = await runner.until('the state of the paused node', ({ lines }) => lines[0]);
  expect(paused).toBe('{"running":0,"stopped":4}');
  const pids = (readProcessTable() ?? [])
    .filter(({ pid, parent }) => parent === child.pid || readProcFile(pid, 'cmdline').includes(runId))
    .map(({ pid }) => pid);
  if (environment !== 'docker') expect(pids.filter((pid) => stateOf(pid) === 'T')).toHaveLength(4);
  return {
    pid: child.pid as number,
    runId,
    ended: async () =>
      void (await until('all processes to end', () => pids.every((pid) => stateOf(pid) === 'gone'))),
    folders: () => readdirSync(directory).map((name) => name.replace(/-.*/, '')),
  };
}
