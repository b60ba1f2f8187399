import type { Client, Keyspace, Leader, Registration } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

/** A TTL so long that no lease expires by itself, however busy the machine is. */
const LONG = { ttlMs: 600_000 };
const PATIENT = { timeoutMs: 60_000 };

let cluster: TestCluster;
let root: Client;
let token: string;
/** A user with permissions on one prefix only. */
let user: Client;
let prefix: string;
let kv: Keyspace;
let tests = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ accessControl: true, client: PATIENT });
  root = cluster.client;
  ({ token } = await cluster.createUser('app', [{ prefix: 'app/', access: 'readwrite' }]));
  user = await connectUser();
});
beforeEach(() => {
  prefix = `app/${tests++}/`;
  kv = user.scope(prefix);
});
afterAll(() => cluster.close());

const connectUser = (): Promise<Client> => cluster.connect({ token, ...PATIENT });
const untilKeys = (count: number): Promise<unknown> =>
  until(`${count} keys`, async () => (await kv.count()) === count);
const untilText = (key: string, text: string): Promise<unknown> =>
  until(`${key} to be ${text}`, async () => (await kv.get(key))?.text === text);

async function revokeLeaseOf(key: string): Promise<void> {
  for await (const { lease } of kv.list({ prefix: key }))
    await root.transaction({ then: [{ revoke: lease }] });
}

describe('tryLock', () => {
  it('returns null and writes nothing while the lock is taken', async () => {
    const lock = await kv.tryLock('job', LONG);
    expect(await kv.tryLock('job', LONG)).toBeNull();
    expect((await kv.holderOf('job'))?.revision).toBe(lock?.token);
    await lock?.release();
  });

  it('lets one of several concurrent callers win, and the others leave no key or lease behind', async () => {
    const leases = (await root.leases()).length;
    const locks = await Promise.all([1, 2, 3].map(() => kv.tryLock('job', LONG)));
    expect(locks.filter((lock) => lock !== null)).toHaveLength(1);
    expect([await kv.count(), (await root.leases()).length]).toEqual([1, leases + 1]);
  });
});

describe('withLock', () => {
  it('runs the function while holding the lock, and releases the lock afterwards', async () => {
    const run = await kv.withLock('job', ({ held }) => kv.transaction({ if: [held] }), LONG);
    expect(run.succeeded).toBe(true);
    const error = new Error('mine');
    await expect(kv.withLock('job', () => Promise.reject(error), LONG)).rejects.toBe(error);
    expect(await kv.count()).toBe(0);
  });

  it("rejects if the lock was lost, even before the lock's signal is aborted", async () => {
    await expect(kv.withLock('job', ({ key }) => kv.delete(key), LONG)).rejects.toMatchObject({
      code: 'lease_not_found',
      outcome: 'unknown',
      retryable: false,
    });
  });

  it("aborts the function's signal when the caller's signal is aborted", async () => {
    const stop = new AbortController();
    const run = ({ signal }: { signal: AbortSignal }): boolean => (stop.abort(), signal.aborted);
    expect(await kv.withLock('job', run, { ...LONG, signal: stop.signal })).toBe(true);
  });
});

describe('a semaphore', () => {
  it('admits waiters in order of arrival as permits become free', async () => {
    const semaphore = kv.semaphore('pool', { permits: 2, ...LONG });
    const [oldest, second] = [await semaphore.acquire(), await semaphore.acquire()];
    expect(await semaphore.tryAcquire()).toBeNull();
    const third = semaphore.acquire();
    await untilKeys(3);
    let hasRun = false;
    const fourth = semaphore.withPermit(() => (hasRun = true));
    await untilKeys(4);
    await oldest.release();
    await using _ = await third;
    expect([await kv.count(), hasRun]).toEqual([3, false]);
    await second.release();
    expect(await fourth).toBe(true);
  });

  it('refuses a name that is in use by a lock or with a different number of permits', async () => {
    const permit = await kv.semaphore('pool', { permits: 1 }).acquire(LONG);
    const larger = kv.semaphore('pool', { permits: 5, ...LONG });
    await expect(larger.acquire()).rejects.toThrow('in use with permits: 1, not 5');
    await expect(larger.tryAcquire()).rejects.toMatchObject({ code: 'invalid_argument' });
    expect(await kv.count()).toBe(1);
    await permit.release();
    await (await larger.acquire()).release();
    await using _ = await kv.lock('pool', LONG);
    await expect(larger.acquire()).rejects.toThrow('in use as a lock');
  });

  it('does not overtake a waiter that has a different number of permits', async () => {
    const semaphore = kv.semaphore('pool', { permits: 3, ...LONG });
    await using _ = await semaphore.acquire();
    await using lease = await kv.lease(LONG);
    await kv.put(`pool/${lease.id.toString(16)}`, 'permits=9', { lease: lease.id });
    expect(await semaphore.tryAcquire()).toBeNull();
    const waiting = semaphore.acquire();
    await untilKeys(3);
    await lease.release();
    await (await waiting).release();
  });

  it.each([0, 1.5, '2', undefined])('refuses %s permits', (permits) => {
    expect(() => kv.semaphore('pool', { permits: permits as number })).toThrow('a whole number from 1');
  });
});

describe('an election', () => {
  it('has one leader at a time, and an observer sees each leader with its value', async () => {
    const election = kv.election('boss');
    const stop = new AbortController();
    const observer = election.observe({ signal: stop.signal });
    const next = async (): Promise<Leader | null | void> => (await observer.next()).value;
    expect(await next()).toBeNull();
    const first = await election.campaign('a', LONG);
    expect(await next()).toMatchObject({ text: 'a', token: first.token, key: first.key });
    const second = election.campaign('b', LONG);
    await untilKeys(2);
    await first.proclaim('a2');
    expect(await next()).toMatchObject({ text: 'a2', token: first.token });
    await first.resign();
    await expect(first.proclaim('a3')).rejects.toMatchObject({ code: 'lease_not_found' });
    expect(await next()).toEqual(await election.leader());
    expect((await kv.holderOf('boss'))?.key).toBe((await second).key);
    await (await second).resign();
    expect(await next()).toBeNull();
    const last = observer.next();
    stop.abort();
    expect((await last).done).toBe(true);
  });

  it('shows an observer every value that the leader proclaims', async () => {
    const election = kv.election('boss');
    await using leadership = await election.campaign('first', LONG);
    const observer = election.observe();
    await observer.next();
    for (const value of ['a', 'b', 'last']) await leadership.proclaim(value);
    const seen: (string | undefined)[] = [];
    for await (const leader of observer) {
      seen.push(leader?.text);
      if (leader?.text !== 'last') continue;
      expect(leader).toEqual({ ...(await election.leader()), revision: leader.modRevision });
      break;
    }
    expect(seen).toEqual(['a', 'b', 'last']);
  });

  it('queues a candidate again if the candidate loses its place', async () => {
    const election = kv.election('boss');
    const first = await election.campaign('a', LONG);
    await expect(election.campaign('late', { ...LONG, timeoutMs: 5 })).rejects.toThrow('not won within 5 ms');
    const second = election.campaign('b', LONG);
    await untilKeys(2);
    await kv.deleteRange({ prefix: 'boss/' });
    await using leadership = await second;
    expect(leadership.token).toBeGreaterThan(first.token);
    await expect(first.proclaim('a2')).rejects.toMatchObject({ code: 'lease_not_found' });
    expect(await kv.count()).toBe(1);
  });

  it("shares its queue with etcd's Election service", async () => {
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    const etcd = async (path: string, body: object): Promise<Record<string, unknown>> => {
      const init = { method: 'POST', headers: { authorization: token }, body: JSON.stringify(body) };
      const response = await fetch(`${cluster.endpoints[0]}/v3/${path}`, init);
      return (await response.json()) as Record<string, unknown>;
    };
    const [election, name] = [kv.election('boss'), base64(`${prefix}boss`)];
    const native = await election.campaign('native', LONG);
    expect(await etcd('election/leader', { name })).toMatchObject({ kv: { value: base64('native') } });
    const { ID: lease } = await etcd('lease/grant', { TTL: 600 });
    const campaign = etcd('election/campaign', { name, lease, value: base64('etcd') });
    await untilKeys(2);
    await native.resign();
    const { leader } = await campaign;
    await etcd('election/proclaim', { leader, value: base64('etcd2') });
    expect((await election.leader())?.text).toBe('etcd2');
    const again = election.campaign('native', LONG);
    await etcd('election/resign', { leader });
    await (await again).resign();
  });

  it('fails for a user without rights, and ends when its client is closed', async () => {
    await expect(user.election('other').campaign()).rejects.toMatchObject({ code: 'permission_denied' });
    await expect(user.election('other').observe().next()).rejects.toMatchObject({
      code: 'permission_denied',
    });
    const client = await connectUser();
    const election = client.scope(prefix).election('boss');
    const leadership = await election.campaign('a', LONG);
    const observer = election.observe();
    await observer.next();
    const ends = Promise.allSettled([observer.next(), election.campaign('b', LONG)]);
    await client.close();
    expect(await ends).toMatchObject([{ value: { done: true } }, { reason: { code: 'closed' } }]);
    await until('the signal', () => leadership.signal.aborted);
  });
});

describe('a registration', () => {
  function eventsOf(registration: Registration): string[] {
    const events: string[] = [];
    for (const name of ['lost', 'registered', 'error'] as const)
      registration.on(name, () => events.push(name));
    return events;
  }

  it.each([
    ['deleted', () => kv.delete('me')],
    ['put without a lease', () => kv.put('me', 'other')],
    ['ended with its lease', () => revokeLeaseOf('me')],
  ])('restores its latest value after its key is %s', async (_, remove) => {
    const registration = await kv.register('me', 'one', LONG);
    const events = eventsOf(registration);
    expect(await Promise.all([registration.update('x'), registration.update('two')])).toEqual([true, true]);
    await remove();
    await until('two events', () => events.length === 2);
    expect([events, (await kv.get('me'))?.text]).toEqual([['lost', 'registered'], 'two']);
    await registration.close();
    expect([await kv.get('me'), registration.registered]).toEqual([null, false]);
    await expect(registration.update('late')).rejects.toMatchObject({ code: 'closed' });
  });

  it('yields to a newer registration of the same key', async () => {
    const older = await kv.register('me', 'older', LONG);
    const newer = await kv.register('me', 'newer', LONG);
    await until('the older one to yield', () => !older.registered);
    // Wait until another registration has been restored twice. That takes longer than the backoff after which the older
    // registration could try to take its key back.
    await using _other = await kv.register('other', 'back', LONG);
    for (let round = 0; round < 2; round++) {
      await kv.delete('other');
      await untilText('other', 'back');
    }
    expect(await older.update('waiting')).toBe(false);
    expect(await newer.update('newer2')).toBe(true);
    expect(await kv.get('me')).toMatchObject({ text: 'newer2', version: 3 });
    await newer.close();
    await untilText('me', 'waiting');
    await using _ = await kv.register('me', 'newest', LONG);
    await older.close();
    expect(await kv.get('me')).toMatchObject({ text: 'newest', version: 2 });
  });

  it('reports that it is lost during an outage, and registers again afterwards', async () => {
    const client = await connectUser();
    const short = await client.scope(prefix).register('me', 'one', { ttlMs: 500 });
    cluster.cutOff(client);
    await until('the loss', () => !short.registered);
    expect(await short.update('two')).toBe(false);
    cluster.heal(client);
    await untilText('me', 'two');
    await client.close();
    expect([short.signal.aborted, short.registered]).toEqual([true, false]);
  });

  it('rejects a value that the cluster refuses, and keeps the previous value', async () => {
    await expect(user.register('other', 'x')).rejects.toMatchObject({ code: 'permission_denied' });
    const large = new Uint8Array(1_600_000);
    await expect(kv.register('me', large, LONG)).rejects.toMatchObject({ code: 'value_too_large' });
    await using registration = await kv.register('me', 'one', LONG);
    await expect(registration.update(large)).rejects.toMatchObject({ code: 'value_too_large' });
    await kv.delete('me');
    await untilText('me', 'one');
  });
});
