import type { Client, Keyspace } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

const HOUR = { ttlMs: 3_600_000 };

let cluster: TestCluster;
/** A scope for a user who has permissions only on that scope's prefix. */
let app: Keyspace;
let user: Client;
beforeAll(async () => {
  cluster = await startTestCluster({ accessControl: true, client: { timeoutMs: 60_000 } });
  user = await cluster.connect(
    await cluster.createUser('app', [
      { prefix: 'app/', access: 'readwrite' },
      { prefix: 'inbox/', access: 'write' },
    ]),
  );
  app = user.scope('app/');
});
afterAll(() => cluster.close());

const leaseOf = async (key: string): Promise<number | undefined> => (await app.getMany([key]))[0]?.lease;

async function leasesAddedBy(act: () => Promise<unknown>): Promise<number> {
  const before = await app.leases();
  await act();
  return (await app.leases()).filter((id) => !before.includes(id)).length;
}

describe('put with ttlMs', () => {
  it('writes a key that expires, even for a user who may only write', async () => {
    await app.put('short', 'x', { ttlMs: 0.5 });
    await user.put('inbox/short', 'x', { ttlMs: 1 });
    await until('the keys to expire', async () =>
      (await cluster.client.getMany(['app/short', 'inbox/short'])).every((item) => item === null),
    );
  });

  it('leaves only one lease for a key that is put many times, even concurrently', async () => {
    const puts = (): Promise<unknown> =>
      Promise.all(Array.from({ length: 20 }, (_, at) => app.put('hot', String(at), HOUR)));
    expect(await leasesAddedBy(puts)).toBe(1);
    const { previous } = await app.put('hot', 'last', { ...HOUR, previous: true });
    expect(previous).toMatchObject({ key: 'hot', version: 20 });
  });

  it('revokes neither a lease that the caller created nor a lease that has another key', async () => {
    await using lease = await app.lease(HOUR);
    await app.put('owned', 'x', { lease: lease.id });
    await app.put('owned', 'y', HOUR);
    await app.put('rider', 'x', { lease: await leaseOf('owned') });
    await app.put('owned', 'z', HOUR);
    expect(await app.leases()).toContain(lease.id);
    expect(await app.get('rider')).not.toBeNull();
  });

  it('sets an expiry that a later put or cas removes, but that append and increment keep', async () => {
    await app.putMany({ put: '1', cas: '1', append: '1', increment: '1' }, HOUR);
    await Promise.all([app.put('put', '2'), app.cas('cas', '1', '2')]);
    await Promise.all([app.append('append', '2'), app.increment('increment')]);
    const items = await app.getMany(['put', 'cas', 'append', 'increment']);
    expect(items.map((item) => item?.lease !== 0)).toEqual([false, false, true, true]);
  });

  it('leaves no lease behind if the write is refused', async () => {
    await app.put('taken', 'x');
    const refusals = async (): Promise<void> => {
      expect(await app.put('taken', 'y', { ...HOUR, ifAbsent: true })).toMatchObject({ succeeded: false });
      await expect(user.put('other', 'x', HOUR)).rejects.toMatchObject({ code: 'permission_denied' });
      const twice = app.putMany(
        [
          ['a', '1'],
          ['a', '2'],
        ],
        HOUR,
      );
      await expect(twice).rejects.toMatchObject({ code: 'changed_twice' });
    };
    expect(await leasesAddedBy(refusals)).toBe(0);
  });

  it('chooses another lease id if its first choice is taken', async () => {
    const numbers = [5, 5, 6];
    const random = { uint32: (): number => (isPutting ? (numbers.shift() ?? 0) : 0) };
    let isPutting = false;
    await using client = await cluster.connect({ random });
    await client.put('app/same', 'opens the session');
    isPutting = true;
    await client.put('app/same', '1', HOUR);
    const first = (await leaseOf('same')) ?? 0;
    await client.put('app/same', '2', HOUR);
    expect(await leaseOf('same')).toBe(first + 1);
  });

  it.each([{ ttlMs: 0 }, { ttlMs: NaN }, { ttlMs: '5' }, { ttlMs: 1e300 }, { ttlMs: 5, lease: 1 }])(
    'refuses the options %o',
    async (options) => {
      const put = app.put('bad', 'x', options as object);
      await expect(put).rejects.toMatchObject({ code: 'invalid_argument', key: 'bad' });
    },
  );
});

it("put with ifAbsent lets one caller win, and returns the winner's value to the other callers", async () => {
  const names = ['a', 'b', 'c'];
  const results = await Promise.all(names.map((name) => app.put('once', name, { ...HOUR, ifAbsent: true })));
  const winner = results.findIndex(({ succeeded }) => succeeded);
  expect(results[winner]).toEqual({ revision: expect.any(Number) as number, succeeded: true, current: null });
  for (const result of results.toSpliced(winner, 1))
    expect(result).toMatchObject({ succeeded: false, current: { key: 'once', text: names[winner] } });
});

it('get can read a key at a past revision', async () => {
  const { revision } = await app.put('past', 'then');
  await app.putMany({ past: 'now', later: 'now' });
  expect(await app.get('past', { revision })).toMatchObject({ key: 'past', text: 'then', revision });
  expect(await app.get('later', { revision })).toBeNull();
  await expect(app.get('past', { revision: revision + 1e6 })).rejects.toMatchObject({
    code: 'future_revision',
    key: 'past',
  });
});

describe('putMany, getMany and deleteMany', () => {
  const keys = Array.from({ length: 1_000 }, (_, at) => `many/${at}`);
  const all = (value: string): Map<string, string> => new Map(keys.map((key) => [key, value]));

  it('write and read all keys at a single revision', async () => {
    const { revision } = await app.putMany(all('old'), HOUR);
    const [items] = await Promise.all([app.getMany(['none', ...keys, 'many/0']), app.putMany(all('new'))]);
    expect(items.map((item) => item?.key)).toEqual([undefined, ...keys, 'many/0']);
    expect(new Set(items.slice(1).map((item) => item?.modRevision)).size).toBe(1);
    expect((await app.getMany(keys, { revision })).at(-1)?.text).toBe('old');
    expect(await app.deleteMany([...keys.slice(1), 'none'])).toMatchObject({ deleted: 999 });
  });

  it('read in parts if the values are too large for one answer', async () => {
    await app.put('large', new Uint8Array(1_000_000));
    const items = await app.getMany(Array<string>(7).fill('large'));
    expect(items.map((item) => item?.value.length)).toEqual(Array(7).fill(1_000_000));
  });

  it('accept an empty list, and a list that deletes a key twice', async () => {
    const { revision } = await app.put('twice', 'x');
    expect(await app.getMany([])).toEqual([]);
    expect(await app.putMany({})).toEqual({ revision });
    expect(await app.deleteMany([])).toEqual({ deleted: 0, revision });
    expect(await app.deleteMany(['twice', 'twice'])).toMatchObject({ deleted: 1 });
  });

  it('change no key if the request is refused', async () => {
    const large = new Uint8Array(1_000_000);
    const refusals = [
      ['transaction_too_large', () => app.putMany([['first', 'x'], ...all('x')])],
      ['transaction_too_large', () => app.deleteMany(['first', ...keys])],
      ['frame_too_large', () => app.putMany({ first: large, b: large, c: large, d: large, e: large })],
      ['permission_denied', () => user.putMany({ 'app/first': 'x', other: 'x' })],
      ['invalid_argument', () => app.putMany({ first: 'x', b: 5 } as never)],
      ['invalid_argument', () => app.putMany(['ab', 'cd'] as never)],
      ['invalid_argument', () => app.putMany(Promise.resolve({}) as never)],
      ['invalid_argument', () => app.deleteMany('first')],
      ['invalid_argument', () => app.deleteMany([{ prefix: '' }] as never)],
      ['invalid_argument', () => user.getMany([''])],
    ] as const;
    for (const [code, call] of refusals) await expect(call(), String(call)).rejects.toMatchObject({ code });
    expect(await app.get('first')).toBeNull();
  });
});

describe('writes other than put', () => {
  it('make their key expire when they are given ttlMs', async () => {
    const [kv, short] = [app.scope('other/'), { ttlMs: 1 }];
    await kv.putMany({ count: '4', log: 'a', swap: 'a' });
    expect((await kv.increment('count', 2, short)).value).toBe(6);
    await kv.append('log', 'b', short);
    await kv.cas('swap', 'a', 'b', short);
    await kv.cas('new', null, 'b', short);
    await kv.transaction((tx) => tx.put('tx', '', short));
    await until('the keys to expire', async () => (await kv.count()) === 0);
  });

  it('lose no concurrent change when they are given ttlMs', async () => {
    const both = () => [app.increment('hits', 1, HOUR), app.append('marks', 'x', HOUR)];
    expect(await leasesAddedBy(() => Promise.all([1, 2, 3].flatMap(both)))).toBe(2);
    expect((await app.getMany(['hits', 'marks'])).map((item) => item?.text)).toEqual(['3', 'xxx']);
  });

  it('leave no lease behind when the write is refused or the lease is replaced', async () => {
    const added = await leasesAddedBy(async () => {
      await app.put('word', 'a');
      await expect(app.increment('word', 1, HOUR)).rejects.toMatchObject({ code: 'not_a_number' });
      expect(await app.cas('word', 'b', 'c', HOUR)).toMatchObject({
        succeeded: false,
        current: { text: 'a' },
      });
      expect(await app.cas('word', 'a', 'b', HOUR)).toMatchObject({ succeeded: true, current: null });
      await app.transaction(async (tx) => tx.put('word', `${(await tx.get('word'))?.text}!`, HOUR));
    });
    expect(added).toBe(1);
  });

  it('either honour ifAbsent or refuse it, and never ignore it', async () => {
    const once = { ifAbsent: true, ...HOUR };
    expect((await app.putMany({ claimed: '1' }, once)).succeeded).toBe(true);
    expect((await app.putMany({ unclaimed: '2', claimed: '2' }, once)).succeeded).toBe(false);
    for (const write of [
      () => app.increment('claimed', 1, once),
      () => app.append('claimed', '2', once),
      () => app.cas('claimed', '1', '2', once),
      () => app.transaction((tx) => tx.put('claimed', '2', once)),
    ])
      await expect(write()).rejects.toMatchObject({ code: 'invalid_argument' });
    expect(await app.getMany(['unclaimed', 'claimed'])).toMatchObject([null, { text: '1' }]);
  });
});
