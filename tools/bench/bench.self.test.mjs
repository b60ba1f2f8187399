import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, it } from 'vitest';

import { findEtcd } from './clusters/etcd.mjs';
import { findNats } from './clusters/nats.mjs';
import { readFlags, selector } from './flags.mjs';
import { wantedGroups } from './loads.mjs';

const run = promisify(execFile);
const program = (name) => fileURLToPath(new URL(`../${name}`, import.meta.url));

let directory;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-bench-test-'));
});
afterAll(() => rm(directory, { recursive: true }));

it('the benchmark measures real clusters in turn, and leaves nothing behind', async () => {
  const json = join(directory, 'bench.json');
  const flags = [
    '--quick',
    '--only',
    'put 256 B, 64 in flight',
    '--rounds',
    '2',
    '--seconds',
    '0.2',
    '--heat',
    '0.2',
  ];
  const { stdout } = await run(process.execPath, [
    program('bench.mjs'),
    ...flags,
    ...['--json', json, '--dir', directory],
  ]);
  const { loads, targets, machine } = JSON.parse(await readFile(json, 'utf8'));
  expect(machine.fdatasyncMs.p50).toBeGreaterThan(0);
  expect(loads).toHaveLength(1);
  for (const system of ['floor', 'seaworthy']) {
    const { perSecond, errors, serverMicros, eachServerMicros } = loads[0].systems[system];
    expect(perSecond.all).toHaveLength(2);
    expect(perSecond.min).toBeGreaterThan(0);
    expect(serverMicros.median).toBeGreaterThan(0);
    expect(eachServerMicros).toHaveLength(3);
    expect(errors).toEqual({});
  }
  expect(targets[0]).toMatchObject({ measure: 'put, 64 in flight: per second', target: '≥ 0.45' });
  expect(stdout).toContain('put 256 B, 64 in flight');
  expect(await readdir(directory)).toEqual(['bench.json']);
});

it.each([
  ['targets', 5],
  ['basic', 7],
  ['summary', 16],
])('--only %s selects a set of %d loads', (set, count) => {
  const groups = wantedGroups(selector(readFlags(['--only', set])));
  expect(groups.flatMap(({ shapes }) => shapes)).toHaveLength(count);
});

it('the benchmark skips a NATS version that cannot sync every write', async () => {
  const nats = join(directory, 'nats-server');
  await writeFile(nats, '#!/bin/sh\necho nats-server: v2.9.10\n', { mode: 0o755 });
  expect(await findNats(nats)).toEqual({ skipped: expect.stringContaining('cannot sync every write') });
});

it('the benchmark fails if the program that --etcd or --nats names is missing', async () => {
  await expect(findEtcd(join(directory, 'missing'))).rejects.toThrow('--etcd');
  await expect(findNats(join(directory, 'missing'))).rejects.toThrow('--nats');
});

it('--only accepts a name with spaces that nx has split into several arguments', () => {
  expect(readFlags(['--only=put', '256', 'B', '--only=events', '--quick'])).toMatchObject({
    only: ['put 256 B', 'events'],
    quick: true,
  });
});

it.each([
  ['bench.mjs', ['--rounds', '1.5'], '--rounds: expected a whole number'],
  ['bench.mjs', ['--seconds', 'soon'], '--seconds: expected a number above 0, got soon'],
  ['bench.mjs', ['--fast'], "Unknown option '--fast'"],
  ['bench.mjs', ['wathces'], 'There is no benchmark wathces. Choose one of bundle, check,'],
  ['bench.mjs', ['check', '--tolerance=-1'], '--tolerance: expected a number above 0 and below 1, got -1'],
  ['bench.mjs', ['profile', '--in-flight', '0'], 'inFlight'],
])('%s %j is refused', async (name, flags, expected) => {
  await expect(run(process.execPath, [program(name), ...flags])).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining(expected),
  });
});
