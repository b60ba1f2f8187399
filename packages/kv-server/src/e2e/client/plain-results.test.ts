import assert from 'node:assert/strict';
import { inspect } from 'node:util';

import type { Keyspace, KeyValue, ListOptions, WrittenValue } from '@seaworthy/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster({ client: { timeoutMs: 60_000 } });
});
afterAll(() => cluster.close());

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

async function listed(keys: Keyspace, options: ListOptions = {}): Promise<KeyValue[]> {
  const items: KeyValue[] = [];
  for await (const item of keys.list(options)) items.push(item);
  return items;
}

/** Reads the key of the lock `job`, which has `value`, through every kind of call, and returns each result. */
async function readEveryWay(keys: Keyspace, value: string): Promise<Record<string, WrittenValue>> {
  await using lock = await keys.lock('job', { value, ttlMs: 600_000 });
  const holder = await keys.holderOf('job');
  assert.ok(holder !== null && !lock.signal.aborted);
  const { key, modRevision, lease } = holder;
  const [read] = (await keys.transaction({ then: [{ get: key }] })).results;
  assert.equal(read?.did, 'get');
  const ways = {
    holderOf: holder,
    get: await keys.get(key),
    list: (await listed(keys))[0],
    plan: read.items[0],
    casByValue: (await keys.cas(key, 'other', 'x')).current,
    casByCondition: (await keys.cas(key, { version: 99 }, 'x')).current,
    read: await keys.transaction((tx) => tx.get(key)),
    previous: (await keys.put(key, value, { lease, previous: true })).previous,
    written: await keys.transaction((tx) => {
      tx.put(key, value, { lease });
      return tx.get(key);
    }),
  };
  for await (const event of keys.watch({ key, since: modRevision + 1, previous: true }))
    return { ...ways, event, eventPrevious: event.previous } as Record<string, WrittenValue>;
  throw new Error('expected an event');
}

describe('the result of a read', () => {
  it('is plain data, whichever call it comes from', async () => {
    const ways = await readEveryWay(cluster.client.scope('yes/'), '"yes"');
    const others = await readEveryWay(cluster.client.scope('no/'), '"no"');
    for (const [way, item] of Object.entries(ways)) {
      expect(item.key, way).toMatch(/^job\//);
      expect([item.keyBytes, item.value, item.json()], way).toEqual([
        bytesOf(item.key),
        bytesOf('"yes"'),
        'yes',
      ]);
      assert.deepEqual({ ...item }, item);
      assert.deepEqual(structuredClone(item), item);
      expect(structuredClone(item), way).toStrictEqual(item);
      assert.notDeepEqual(item, others[way]);
      expect(item, way).not.toEqual(others[way]);
      for (const shown of [inspect(item), JSON.stringify(item)]) {
        expect(shown, way).toContain('yes');
        expect(shown, way).not.toMatch(/Uint8Array|"0":/);
      }
      // The bytes must be a copy. A view would keep its whole page alive, and a clone of the view would include the
      // other keys.
      for (const bytes of [item.keyBytes, item.value])
        expect(bytes.buffer.byteLength, way).toBe(bytes.length);
    }
    for (const way of ['get', 'list', 'plan', 'casByCondition', 'read'])
      assert.deepEqual(ways[way], ways['holderOf'], way);
    expect(ways['casByValue']).not.toHaveProperty('lease');
  });

  it('preserves bytes that are not UTF-8', async () => {
    const keys = cluster.client.scope('binary/');
    await keys.put(Uint8Array.of(0xfe), Uint8Array.of(0xff, 0));
    await keys.put('\uFFFD', '\uFFFD');
    for (const raw of [false, true]) {
      const [text, binary] = await listed(keys, { raw });
      expect(JSON.parse(JSON.stringify(binary))).toMatchObject({ keyBase64: '/g==', valueBase64: '/wA=' });
      expect(inspect(binary)).toContain('[ 255, 0 ]');
      expect(JSON.stringify(text)).not.toContain('Base64');
    }
  });

  it('shows the keys of a lease as text', async () => {
    await using lease = await cluster.client.lease({ ttlMs: 600_000 });
    await cluster.client.put('leased', '', { lease: lease.id });
    const { results } = await cluster.client.transaction({ then: [{ lease: lease.id, keys: true }] });
    expect(results).toMatchObject([{ keys: [bytesOf('leased')] }]);
    expect(JSON.stringify(results)).toContain('"keys":["leased"]');
  });

  it('keeps a byte order mark in its text, and still parses the JSON that follows the mark', async () => {
    const keys = cluster.client.scope('bom/');
    await keys.put('\uFEFFa', '\uFEFF[1]');
    for (const item of [await keys.get('\uFEFFa'), ...(await listed(keys, { raw: true }))])
      expect([item?.key, item?.text, item?.json()]).toEqual(['\uFEFFa', '\uFEFF[1]', [1]]);
  });

  it("has its own copy of the key, not the caller's buffer", async () => {
    const key = Buffer.from('own');
    await cluster.client.put(key, 'v');
    const item = await cluster.client.get(key);
    key.fill(0);
    expect(item).toMatchObject({ key: 'own', keyBytes: bytesOf('own'), lease: 0 });
  });
});
