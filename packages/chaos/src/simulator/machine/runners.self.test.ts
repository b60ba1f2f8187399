import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { once } from 'node:events';

import { afterEach, expect, it, vi } from 'vitest';

import { simulate as simulateAny } from '../../index.ts';
import { simulate } from '../index.ts';
import { addOne, Counter, failureOf } from './machines.test.support.ts';

const options = { stateMachine: () => new Counter(), workload: addOne, seeds: 1, durationMs: 2_000 };
const platform = (): unknown[] => [
  Date,
  Math.random,
  setTimeout,
  randomBytes,
  process.hrtime,
  Reflect.get(performance, 'now'),
  Error.stackTraceLimit,
];

/** A program for `node:test`, which uses the compiled entry point. */
const PROGRAM = `
  const { mock, test } = require('node:test');
  const { ok } = require('node:assert');
  const run = async () => {
    const { simulate } = await import(${JSON.stringify(new URL('../../../dist/simulator/index.js', import.meta.url))});
    const stateMachine = () => ({ n: 0, apply(k) { return (this.n += k); }, snapshot() { return this.n; }, restore(n) { this.n = n; } });
    const { commands } = await simulate({ stateMachine, workload: (client) => client.replica().propose(1), seeds: 1, durationMs: 2000 });
    ok(commands > 0);
  };
`;

afterEach(() => void vi.useRealTimers());

async function traceOf(): Promise<string[]> {
  const lines: string[] = [];
  await simulate({ ...options, trace: (line) => lines.push(line) });
  return lines;
}

it('a seed gives the same run alone, concurrently with other simulations, and under fake timers', async () => {
  const before = platform();
  const alone = await traceOf();
  const [beside] = await Promise.all([
    traceOf(),
    failureOf({ ...options, workload: () => void Math.random() }),
    traceOf(),
  ]);
  expect(beside).toEqual(alone);
  vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate', 'Date', 'performance', 'hrtime'] });
  expect(await traceOf()).toEqual(alone);
  vi.useRealTimers();
  expect(platform()).toEqual(before);
});

it('code that runs concurrently with a simulation sees the real globals', async () => {
  const before = platform();
  const seen: unknown[][] = [];
  let isOver = false;
  const look = (): void => {
    seen.push(platform());
    if (!isOver) setImmediate(look);
  };
  look();
  await simulate({ ...options, seeds: 2 }).finally(() => (isOver = true));
  expect(seen.length).toBeGreaterThan(2);
  for (const each of seen) expect(each).toEqual(before);
});

it('simulate() runs all its default seeds, however slow the computer is', async ({ onTestFinished }) => {
  let seconds = 0;
  const uptime = vi.spyOn(process, 'uptime').mockImplementation(() => (seconds += 60));
  onTestFinished(() => uptime.mockRestore());
  const { stateMachine, workload, durationMs } = options;
  expect(await simulate({ stateMachine, workload, durationMs, clients: 1 })).toMatchObject({ seeds: 6 });
});

it("given a state machine, the simulate() of the main entry point gives the same result as the simulator's own simulate()", async () => {
  expect(await simulateAny(options)).toEqual(await simulate(options));
});

it('simulate() runs under node:test with mocked timers', () => {
  const program = `${PROGRAM} test('counter', async () => { mock.timers.enable(); await run(); mock.timers.reset(); });`;
  const cwd = fileURLToPath(new URL('.', import.meta.url));
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=commonjs', '-e', program], {
    cwd,
    encoding: 'utf8',
  });
  expect(stdout).toMatch(/pass 1/);
  expect(status).toBe(0);
});

it('simulate() runs in a worker thread', async () => {
  const worker = new Worker(
    `${PROGRAM} run().then(() => require('node:worker_threads').parentPort.postMessage('done'));`,
    { eval: true, execArgv: [] },
  );
  expect(await once(worker, 'message')).toEqual(['done']);
});
