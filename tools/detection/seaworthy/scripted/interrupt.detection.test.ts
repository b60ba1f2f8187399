import { once } from 'node:events';
import { mkdtemp, readFile, readlink, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { readHistoryFile } from '../../../../packages/chaos/src/runner/history/reader.ts';
import { bundleServer } from './bundle-server.ts';

const CLI = fileURLToPath(new URL('../../../../packages/chaos/dist/cli.js', import.meta.url));

let folder: string;
let store: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'seaworthy-interrupt-'));
  store = join(folder, 'store');
  await bundleServer(join(folder, 'server.mjs'));
});

afterEach(async () => {
  await rm(folder, { recursive: true, force: true });
});

function start(...args: string[]): TestProcess {
  return new TestProcess(process.execPath, [CLI, ...args]);
}

/** The client addresses that the nodes report. */
async function portsOf(run: string): Promise<number[]> {
  const ports: number[] = [];
  for (const node of ['n1', 'n2', 'n3']) {
    const log = await readFile(join(run, 'logs', `${node}.log`), 'utf8');
    for (const [, port] of log.matchAll(/"clients":"http:\/\/127\.0\.0\.1:(\d+)"/g)) ports.push(Number(port));
  }
  return ports;
}

async function isServed(port: number): Promise<boolean> {
  const socket = connect({ host: '127.0.0.1', port });
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

const flags = (): string[] => [
  'run',
  ...['--env', 'local', '--nodes', '3', '--time-limit', '60', '--nemesis', 'pause', '--seed', '4'],
  ...['--store', store, '--server', join(folder, 'server.mjs')],
];

describe('Ctrl-C', () => {
  it('ends a run cleanly in the middle of a fault', async () => {
    const running = start(...flags());
    await running.printed(/fault 1 of .*\| n\d paused/);
    running.child.kill('SIGINT');
    expect(await running.exited()).toBe(2);
    expect(running.output).toContain('UNKNOWN');
    expect(running.output).toContain('the run was interrupted');
    const run = join(store, await readlink(join(store, 'latest')));
    const history = await readHistoryFile(join(run, 'history.jsonl'));
    expect(history.filter(({ f }) => f === 'start')).toHaveLength(1);
    expect(history.filter(({ f }) => f === 'stop')).toHaveLength(1);
    const results = JSON.parse(await readFile(join(run, 'results.json'), 'utf8')) as { verdict: string };
    expect(results.verdict).toBe('unknown');
    const ports = await portsOf(run);
    expect(ports).toHaveLength(3);
    for (const port of ports) expect(await isServed(port)).toBe(false);
  });

  it('ends a run at once when it is pressed a second time, and leaves no process behind', async () => {
    const running = start(...flags());
    await running.printed(/3 nodes are running/);
    running.child.kill('SIGINT');
    await running.printed(/Repeat to exit immediately/);
    running.child.kill('SIGINT');
    expect([255, 2]).toContain(await running.exited());
    const run = join(store, await readlink(join(store, 'latest')));
    const ports = await portsOf(run);
    expect(ports).toHaveLength(3);
    for (const port of ports) await until(`port ${port} to be closed`, async () => !(await isServed(port)));
  });
});
