import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { programArgs, TestProcess, until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

const CLI = programArgs(new URL('../cli.ts', import.meta.url));
/** Progress is printed only when a seed has ended, so the first seed is made as cheap as possible. */
const SIMULATION = 'run --env sim --seeds 1..1000000 --duration 2s --nodes 1 --workers 1'.split(' ');

/** The command as a process of its own. */
function start(...args: string[]): TestProcess {
  const command = new TestProcess(process.execPath, [...CLI, ...args], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
  });
  onTestFinished(() => void command.child.kill('SIGKILL'));
  return command;
}

async function seaworthyChaos(...args: string[]): Promise<{ code: number | null; out: string; err: string }> {
  const command = start(...args);
  return { code: await command.exited(), out: command.stdout, err: command.stderr };
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe('seaworthy-chaos as a process', () => {
  it('exits with 254 and a clear message on standard error if its arguments are wrong', async () => {
    const { code, out, err } = await seaworthyChaos('run', '--nodes', 'many', '--env', 'local');
    expect(code).toBe(254);
    expect(out).toBe('');
    expect(err).toMatch(/--nodes: expected a whole number from 1 to 9/);
  });

  it('exits with 254 if the history cannot be read', async () => {
    const { code, err } = await seaworthyChaos('check', '/nowhere', '--model', 'kv');
    expect(code).toBe(254);
    expect(err).toMatch(/cannot read the history \/nowhere/);
  });

  it('ends a simulation if the parent process that read its output has exited', async () => {
    const store = await mkdtemp(join(tmpdir(), 'seaworthy-orphan-'));
    onTestFinished(() => rm(store, { recursive: true, force: true }));
    const command = [process.execPath, ...CLI, ...SIMULATION, '--store', store];
    const program = `
      const { spawn } = require('node:child_process');
      const [command, ...args] = ${JSON.stringify(command)};
      const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'] });
      child.stdout.once('data', () => process.stdout.write(String(child.pid), () => process.exit()));`;
    const parent = new TestProcess(process.execPath, ['-e', program], {
      cwd: fileURLToPath(new URL('../..', import.meta.url)),
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await parent.exited();
    const pid = Number(parent.stdout);
    // A signal to process 0 would go to the whole group, and end the test runner.
    expect(pid, 'the process id of the simulation').toBeGreaterThan(0);
    onTestFinished(() => void (isAlive(pid) && process.kill(pid, 'SIGKILL')));
    await until('the orphaned simulation to end', () => !isAlive(pid));
  });

  it('stops a simulation on Ctrl-C, and reports the results so far', async () => {
    const store = await mkdtemp(join(tmpdir(), 'seaworthy-interrupt-'));
    const command = start(...SIMULATION, '--store', store);
    await command.until('a progress line', ({ stdout }) => stdout.includes('seeds |'));
    const code = await command.stop('SIGINT');
    const out = command.stdout;
    await rm(store, { recursive: true });
    expect(out).toMatch(/Interrupted after \d+ of 1000000 seeds\./);
    expect(out).toMatch(/UNKNOWN: \d+ valid, 0 invalid/);
    expect(code).toBe(2);
  });
});
