import { readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { connect } from '@seaworthy/client';
import { nodeId, systemClock } from '@seaworthy/core';
import { freePort } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { EXIT } from '../../commands/exit-codes.ts';
import { recover } from '../../commands/recover/recover.ts';
import { startOrRestore } from '../../commands/run/start-or-restore.ts';
import { restore } from '../../commands/restore/restore.ts';
import { ServerCluster } from '../../testing/server-cluster.ts';

const DAY_MS = 86_400_000;
/** The flags that the upgrade notes prescribe for restoring an older backup of a store that now has long revisions. */
const LONG = ['--skip-revisions', '100000000000000'];

let cluster: ServerCluster;
let nowMs: number;
let nodes: number;

beforeEach(async () => {
  cluster = await ServerCluster.create();
  [nowMs, nodes] = [Date.now(), 0];
  vi.spyOn(systemClock, 'wallNow').mockImplementation(() => nowMs);
});

afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.close();
});

const pathOf = (name: string): string => join(cluster.directory, name);

/** Advances the clock by a second, runs a command, and returns its warnings. */
async function run(command: typeof restore, ...argv: readonly string[]): Promise<string> {
  nowMs += 1_000;
  const out = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const errors = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const code = await command(argv);
  const text = errors.mock.calls.map(([written]) => String(written)).join('');
  for (const spy of [out, errors]) spy.mockRestore();
  expect(code, text).toBe(EXIT.ok);
  return text;
}

interface Used {
  readonly name: string;
  readonly backup: string;
  /** A revision, a lease id, a fencing token and a session id. */
  readonly numbers: readonly number[];
}

/** Starts a node, makes it issue revisions and ids, backs it up, and stops it. */
async function use(name: string): Promise<Used> {
  const server = await cluster.start(name);
  await server.ready();
  const kv = await connect({ endpoints: [server.clientUrl], timeoutMs: 60_000 });
  const backup = pathOf(`${name}-${nowMs}.backup`);
  try {
    const { revision } = await kv.put('a', name);
    const lease = await kv.lease({ ttlMs: 60_000 });
    const lock = await kv.lock(`lock-${name}-${nowMs}`);
    const opened = await fetch(`${server.clientUrl}/v1/sessions`, { method: 'POST' });
    const { session } = (await opened.json()) as { session: number };
    await kv.backup(backup);
    return { name, backup, numbers: [revision, lease.id, lock.token, session] };
  } finally {
    await kv.close();
    await cluster.stop(name);
  }
}

async function restored(file: string, ...flags: readonly string[]): Promise<Used> {
  const name = `n${++nodes}`;
  expect(await run(restore, file, '--node-id', name, '--data-dir', pathOf(name), ...flags)).toBe('');
  return await use(name);
}

async function recovered({ name }: Used): Promise<Used> {
  expect(await run(recover, pathOf(name), '--yes', '--disable-access')).toBe('');
  return await use(name);
}

async function etcdSnapshot(): Promise<string> {
  const zipped = await readFile(new URL('../../commands/restore/etcd/etcd-3.4.test.db.gz', import.meta.url));
  await writeFile(pathOf('etcd.db'), gunzipSync(zipped));
  return pathOf('etcd.db');
}

/**
 * Expects the numbers of each cluster to be above those of the previous cluster, and all numbers to lie between the
 * bounds.
 */
function expectGrowing(clusters: readonly Used[], above: number, below: number): void {
  let highest = above;
  for (const { numbers } of clusters) {
    expect(Math.min(...numbers)).toBeGreaterThan(highest);
    highest = Math.max(...numbers);
  }
  expect(highest).toBeLessThan(below);
}

it('revisions and ids keep growing across restores and recoveries, without exceeding 14 digits', async () => {
  const original = await use('n0');
  const first = await restored(original.backup);
  const later = [
    await restored(original.backup),
    await restored(first.backup),
    await restored(original.backup),
    await recovered(first),
    await restored(await etcdSnapshot(), '--drop-access'),
  ];
  expectGrowing([original, first, ...later], 0, 1e14);
});

it('16-digit revisions keep growing across restores and recoveries', async () => {
  const original = await use('n0');
  const long = await restored(original.backup, ...LONG);
  // This simulates a store restored by an earlier release, whose revisions continued from the current time in
  // microseconds.
  expect(long.numbers[0]).toBe(nowMs * 1_000 + 1);
  const later = [
    await restored(long.backup),
    await restored(long.backup),
    await restored(original.backup, ...LONG),
    await restored(await etcdSnapshot(), '--drop-access', ...LONG),
    await recovered(long),
    await restored(long.backup),
  ];
  expectGrowing([long, ...later], 1e15, 2 ** 52);
});

describe('a clock that is far ahead', () => {
  it('makes restore and recover warn, even when they write nothing', async () => {
    const { backup } = await use('n0');
    const etcd = await etcdSnapshot();
    const warningsOfAll = async (): Promise<readonly string[]> => [
      await run(restore, backup, '--verify'),
      await run(restore, etcd, '--verify'),
      await run(recover, pathOf('n0')),
    ];
    nowMs = Date.now() + 30 * DAY_MS;
    expect(await warningsOfAll()).toEqual(['', '', '']);
    nowMs = Date.now() + 365 * DAY_MS;
    const warnings = await warningsOfAll();
    warnings
      .concat(await run(restore, backup, '--node-id', 'n1', '--data-dir', pathOf('n1')))
      .forEach((text) =>
        expect(text).toMatch(/the clock of this machine shows .*, 365 days after the data was written/),
      );
  });

  it('causes a warning as soon as revisions would have 15 digits', async () => {
    const file = await etcdSnapshot();
    const warningOn = async (date: string): Promise<string> => {
      nowMs = Date.parse(date);
      await utimes(file, new Date(date), new Date(date));
      return await run(restore, file, '--verify');
    };
    expect(await warningOn('2056-09-01')).toBe('');
    expect(await warningOn('2056-10-01')).toMatch(/shows 2056-10-01.*more than 14 digits/);
  });

  it('makes --restore-from fail, because the node would serve before anyone could react to a warning', async () => {
    const { backup } = await use('n0');
    nowMs = Date.parse('2099-01-01');
    const listenPeers = { host: '127.0.0.1', port: await freePort() };
    const starting = startOrRestore(
      { info: () => undefined, warn: () => undefined },
      {
        nodeId: nodeId('n1'),
        clusterId: 'seaworthy',
        dataDirectory: pathOf('n1'),
        listenPeers,
        members: new Map([[nodeId('n1'), listenPeers]]),
        restore: { file: backup, keyFile: undefined, endsLeases: false },
      },
    );
    await expect(starting).rejects.toMatchObject({
      cause: { message: expect.stringContaining('more than 14 digits') as string },
    });
  });
});
