import { readFileSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { systemClock } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { ServerCluster } from '../../../testing/server-cluster.ts';
import { loadSource, restoreNode, type Restored } from '../restore-node.ts';
import type { Source, SourceOptions } from '../source.ts';
import { EtcdSnapshotError } from './etcd-snapshot-error.ts';
import { base64, GatewayClient } from './gateway-client.test.support.ts';

/*
 * This snapshot was saved from etcd 3.4 with `--bcrypt-cost 4`. Its revisions are:
 *
 * - 2: put `gone`
 * - 3: put `a`
 * - 4: delete `gone`
 * - 5: put `a`; the history is compacted here
 * - 6: put `lock/1` with LEASE
 * - 7: put `large`, which needs overflow pages
 * - 8 and 9: put 60 keys under `many/` each
 * - 10: put `a`
 * - 11: delete `many/010`
 *
 * The users are `root`, `ann` (who may read `many/`) and `cert` (who has no password). Authentication is on.
 */
const SNAPSHOT = gunzipSync(readFileSync(new URL('etcd-3.4.test.db.gz', import.meta.url)));
const DATABASE = SNAPSHOT.subarray(0, -32);
const LEASE = '7587869753309471237';
const PAGE_BYTES = 4_096;

let cluster: ServerCluster;

beforeEach(async () => {
  cluster = await ServerCluster.create();
});

afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.close();
});

function optionsFor(bytes: Uint8Array, more: Partial<SourceOptions>): SourceOptions {
  const file = join(cluster.directory, 'file');
  writeFileSync(file, bytes);
  return { file, key: null, skip: 0, keepsAccess: true, ...more };
}

function load(bytes: Uint8Array, skipsHashCheck = true): Promise<Source> {
  return loadSource(optionsFor(bytes, { skipsHashCheck }));
}

function restore(bytes: Uint8Array, more: Partial<SourceOptions> = {}): Promise<Restored> {
  const node = { name: 'n1', directory: join(cluster.directory, 'n1'), cluster: 'seaworthy' };
  return restoreNode({ ...optionsFor(bytes, more), node });
}

async function start(): Promise<string> {
  const server = await cluster.start('n1');
  await server.ready();
  return server.clientUrl;
}

function flipped(bytes: Uint8Array, bit: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(bit >> 3) ^ (1 << (bit % 8)), bit >> 3);
  return copy;
}

it("a restore keeps etcd's keys, history, leases and users", async () => {
  const { summary, floor, warnings } = await restore(SNAPSHOT);
  expect([summary, warnings]).toEqual(['122 keys at revision 11 of etcd 3.4', []]);
  const url = await start();
  const root = await new GatewayClient(url).logIn('root', 'sesame');
  expect((await root.keys()).slice(0, 3)).toMatchObject([
    { key: base64('a'), value: base64('3'), create_revision: '3', mod_revision: '10', version: '3' },
    { key: base64('large'), value: base64('x'.repeat(10_000)) },
    { key: base64('lock/1'), create_revision: '6', lease: LEASE },
  ]);
  expect(await root.call('lease/keepalive', { ID: LEASE })).toMatchObject({ result: { TTL: '600' } });
  const next = await root.put('new', '', LEASE);
  expect(next).toBe(floor + 1);

  expect(await root.keys(5)).toMatchObject([{ value: base64('2') }]);
  expect((await root.watch(6, next)).events).toHaveLength(125);
  for (const since of [12, floor]) expect((await root.watch(since, next)).events).toHaveLength(1);
  expect(await root.watch(5, next)).toEqual({ events: [], compactRevision: '6' });
  for (const ahead of [13, floor - 1])
    expect(await root.watch(ahead, next)).toEqual({ events: [], compactRevision: String(floor) });
  for (const unknown of [4, 12, floor - 1]) await expect(root.keys(unknown)).rejects.toThrow('compacted');

  const ann = await new GatewayClient(url).logIn('ann', 'pässword');
  expect(await ann.call('kv/range', { key: base64('many/011') })).toMatchObject({ count: '1' });
  await expect(ann.put('many/011', '')).rejects.toThrow('permission denied');
});

it('a restore ends the leases and leaves out the users if it is asked to', async () => {
  await restore(SNAPSHOT, { endsLeases: true, keepsAccess: false });
  const client = new GatewayClient(await start());
  await expect(client.put('new', '', LEASE)).rejects.toThrow('lease not found');
  expect(await client.keys()).toHaveLength(122);
});

// If the key kept its lease id, a later lease with that id would own the key only on those replicas that had loaded a
// snapshot in the meantime.
it('a restore warns about a key whose lease is gone, and attaches it to no lease', async () => {
  // The start of the field `lease` in the key's record: its tag, and the lowest 14 bits of the id.
  const [low, next] = [0n, 7n].map((shift) => 0x80 | Number((BigInt(LEASE) >> shift) & 0x7fn)) as [
    number,
    number,
  ];
  const text = DATABASE.toString('latin1').replaceAll(
    String.fromCharCode(0x30, low, next),
    String.fromCharCode(0x30, low ^ 1, next),
  );
  const { warnings } = await restore(Buffer.from(text, 'latin1'), { skipsHashCheck: true });
  expect(warnings.at(-1)).toMatch(/never expire.*"lock\/1"/);
  const root = await new GatewayClient(await start()).logIn('root', 'sesame');
  expect((await root.keys())[2]).not.toHaveProperty('lease');
});

it('a restore lets the event loop answer probes while it reads and checks keys', async () => {
  let now = 0;
  vi.spyOn(systemClock, 'monotonicNow').mockImplementation(() => (now += 1_000));
  const pauses = vi.spyOn(systemClock, 'defer');
  await load(SNAPSHOT);
  // Each of the 122 keys is read, replayed and checked.
  expect(pauses.mock.calls.length).toBeGreaterThan(3 * 122);
});

it('a restore accepts a database without a hash only with --skip-hash-check', async () => {
  await expect(load(DATABASE, false)).rejects.toThrow('--skip-hash-check');
  expect((await load(DATABASE)).warnings).toEqual([expect.stringContaining('no SHA-256')]);
});

it('a restore falls back to the other meta page if one is damaged, and warns', async () => {
  const [first, second] = [8 * 20, 8 * (PAGE_BYTES + 32)];
  for (const bit of [8 * 16, first, second])
    expect((await load(flipped(DATABASE, bit))).warnings.at(-1)).toContain('one meta page');
  await expect(load(flipped(flipped(DATABASE, first), second))).rejects.toThrow('neither of its meta pages');
});

it('a restore names everything that cannot be restored, and writes nothing', async () => {
  const costly = Buffer.from(DATABASE.toString('latin1').replaceAll('$2a$04$', '$2a$15$'), 'latin1');
  await expect(restore(costly, { skipsHashCheck: true })).rejects.toThrow(/"root" .*cost 15.*"ann" /);
  expect(await readdir(cluster.directory)).toEqual(['file']);
});

it.each([
  ['twice', (page: Buffer) => page.copy(page, 24, 0, 8)],
  ['refers to page 99', (page: Buffer) => page.writeUInt32LE(99, 24)],
  ['overflows', (page: Buffer) => page.writeUInt32LE(2 ** 32 - 1, 12)],
  ['entries that it counts', (page: Buffer) => page.writeUInt16LE(page.readUInt16LE(10) - 1, 10)],
])('a restore refuses a damaged branch page, with an error that says "%s"', async (message, damage) => {
  const copy = Buffer.from(DATABASE);
  for (let at = 0; at < copy.length; at += PAGE_BYTES)
    if (copy.readUInt16LE(at + 8) === 1) damage(copy.subarray(at));
  await expect(load(copy)).rejects.toThrow(message);
});

it('a restore refuses every snapshot that is truncated or has a flipped bit', async () => {
  const random = new SeededRandom(1);
  for (let run = 0; run < 20; run++) {
    const cut = SNAPSHOT.subarray(0, 20 + (random.uint32() % (SNAPSHOT.length - 20)));
    await expect(load(cut, false)).rejects.toThrow(EtcdSnapshotError);
    const changed = flipped(SNAPSHOT, random.uint32() % (8 * SNAPSHOT.length));
    await expect(load(changed)).rejects.toThrow(EtcdSnapshotError);
  }
});

it('a flipped bit near the start of a page never causes any error other than EtcdSnapshotError', async () => {
  const random = new SeededRandom(2);
  let refused = 0;
  for (let run = 0; run < 60; run++) {
    const page = 2 + (random.uint32() % (DATABASE.length / PAGE_BYTES - 2));
    await load(flipped(DATABASE, 8 * page * PAGE_BYTES + (random.uint32() % 512))).catch((error: unknown) => {
      expect(error).toBeInstanceOf(EtcdSnapshotError);
      refused++;
    });
  }
  expect(refused).toBeGreaterThan(10);
});
