import type { Draft, DraftListOptions, Keyspace } from '@seaworthy/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

let cluster: TestCluster;
/** A user with permissions on one prefix only. */
let app: Keyspace;
let scopes = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ accessControl: true });
  const user = await cluster.createUser('app', [{ prefix: 'app/', access: 'readwrite' }]);
  app = (await cluster.connect(user)).scope('app/');
});
afterAll(() => cluster.close());

async function scopeWith(keys: Iterable<string>, value = 'old'): Promise<Keyspace> {
  const kv = app.scope(`${++scopes}/`);
  await kv.transaction({ then: [...keys].map((put) => ({ put, value })) });
  return kv;
}

async function listed(tx: Draft, options: DraftListOptions): Promise<string> {
  const items = [];
  for await (const { key, text } of tx.list(options)) items.push(`${key}=${text}`);
  return items.join(' ');
}

describe('tx.list', () => {
  it.each<[DraftListOptions, string]>([
    [{}, 'a=new d=new e=new f=old g=new'],
    [{ reverse: true }, 'g=new f=old e=new d=new a=new'],
    [{ from: 'b', limit: 3 }, 'd=new e=new f=old'],
    [{ from: 'd', to: 'g', reverse: true, limit: 2 }, 'f=old e=new'],
    [{ from: 'e', to: 'g', keysOnly: true }, 'e= f='],
    [{ prefix: 'b' }, ''],
    [{ limit: 0 }, ''],
  ])("includes the transaction's own writes in a list with the options %j", async (options, expected) => {
    const kv = await scopeWith('bcdf');
    const found = await kv.transaction((tx) => {
      for (const key of 'gdae') tx.put(key, 'new');
      for (const key of 'bc') tx.delete(key);
      return listed(tx, options);
    });
    expect(found).toBe(expected);
  });

  const RANGE = { from: 'b', to: 'y' };
  it.each<[string, DraftListOptions, put: string, deleted: string, runs: number]>([
    ['an insertion', RANGE, 'e', '', 2],
    ['an insertion after the last key', RANGE, 'x', '', 2],
    ['an insertion into an empty range', { prefix: 'x' }, 'x', '', 2],
    ['a change', RANGE, 'd', '', 2],
    ['a deletion', RANGE, '', 'd', 2],
    ['a deletion of all keys', RANGE, '', 'cdf', 2],
    ['an insertion with a deletion', RANGE, 'e', 'd', 2],
    ['changes outside the range', RANGE, 'ay', '', 1],
    ['an insertion before the limit', { ...RANGE, limit: 1 }, 'b', '', 2],
    ['a change at the limit', { ...RANGE, limit: 1 }, 'c', '', 2],
    ['changes beyond the limit', { ...RANGE, limit: 1 }, 'e', 'd', 1],
    ['an insertion before the limit in reverse', { ...RANGE, limit: 1, reverse: true }, 'g', '', 2],
    ['changes beyond the limit in reverse', { ...RANGE, limit: 1, reverse: true }, 'e', 'd', 1],
  ])(
    'reruns the transaction only if a concurrent write affects the listed keys: %s',
    async (_, options, put, deleted, expected) => {
      const kv = await scopeWith('cdf');
      const puts = Array.from(put, (key) => ({ put: key, value: 'new' }));
      const then = [...puts, ...Array.from(deleted, (key) => ({ delete: key }))];
      let runs = 0;
      await kv.transaction(async (tx) => {
        tx.put('z', await listed(tx, options));
        if (++runs === 1) await kv.transaction({ then });
      });
      expect(runs).toBe(expected);
    },
  );

  it('reads all pages at one revision', async () => {
    const kv = await scopeWith('abc', 'x'.repeat(600_000));
    const keys = await kv.transaction(async (tx) => {
      let seen = '';
      for await (const { key } of tx.list()) {
        seen += key;
        await kv.delete('c');
      }
      return seen;
    });
    expect(keys).toBe('abc');
  });

  it('refuses a commit that would need too many conditions', async () => {
    const kv = await scopeWith(Array.from({ length: 1_022 }, (_, at) => `k${at}`));
    const copy = async (tx: Draft): Promise<void> => tx.put('all', await listed(tx, { prefix: 'k' }));
    await expect(kv.transaction(copy)).rejects.toThrow(/read 1023 keys and ranges .* maximum is 1024/);
    await kv.transaction((tx) => listed(tx, {}));
    await kv.delete('k0');
    await kv.transaction(copy);
  });

  it('refuses a misspelt range option, which would otherwise select all keys', async () => {
    const misspelt = app.transaction((tx) => listed(tx, { prefx: 'a' } as DraftListOptions));
    await expect(misspelt).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});

it('every method of a transaction throws once the transaction has ended', async () => {
  const [tx, keys] = await app.transaction((draft) => [draft, draft.list()] as const);
  const ended = /after the transaction had ended/;
  expect(() => tx.put('a', '')).toThrow(ended);
  expect(() => tx.delete('a')).toThrow(ended);
  expect(() => tx.check({ of: 'a', exists: true })).toThrow(ended);
  expect(() => tx.list()).toThrow(ended);
  await expect(tx.get('a')).rejects.toThrow(ended);
  await expect(keys.next()).rejects.toThrow(ended);
});

it('the condition lock.held is true in every scope until the lock is released', async () => {
  const places = [cluster.client, app, app.scope('other/')];
  for (const owner of places) {
    const lock = await owner.lock('job');
    expect(JSON.stringify(lock.held)).toBe(JSON.stringify({ of: lock.key, createRevision: lock.token }));
    // The user has no permission to read a lock that root has taken.
    const users = owner === cluster.client ? [owner, owner.scope('x/')] : places;
    const write = (value: string) => (tx: Draft) => {
      tx.check(lock.held);
      tx.put('fenced', value);
    };
    for (const kv of users) {
      expect((await kv.transaction({ if: [lock.held, { ...lock.held }] })).succeeded).toBe(true);
      await kv.transaction(write('held'));
    }
    await lock.release();
    for (const kv of users) {
      expect((await kv.transaction({ if: [lock.held] })).succeeded).toBe(false);
      const failure = { code: 'condition_failed', outcome: 'none', retryable: false };
      await expect(kv.transaction(write('lost'))).rejects.toMatchObject(failure);
      await expect(kv.transaction((tx) => tx.check(lock.held))).rejects.toMatchObject(failure);
      expect((await kv.get('fenced'))?.text).toBe('held');
    }
  }
});

it("a copy of lock.held with a different key is resolved in the transaction's scope", async () => {
  await using lock = await app.lock('job');
  const moved = { ...lock.held, of: `app/${lock.key}` };
  expect((await cluster.client.transaction({ if: [moved] })).succeeded).toBe(true);
  expect((await app.transaction({ if: [moved] })).succeeded).toBe(false);
});
