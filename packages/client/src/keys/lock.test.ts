import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Client } from '../client.ts';
import { createClient } from '../connect.ts';
import { isSeaworthyError } from '../errors.ts';
import { FakeServer } from '../testing/fake-server.test.support.ts';
import { listen, type Listening } from '../testing/web-socket-server.test.support.ts';
import { KeysModel } from './keys-model.test.support.ts';

let model: KeysModel;
let listening: Listening;
let kv: Client;

beforeEach(async () => {
  model = new KeysModel();
  const server = new FakeServer('n1', model);
  model.serve(server);
  listening = await listen(server);
  kv = createClient({ endpoints: listening.endpoint });
});

afterEach(async () => {
  await kv.close();
  await listening[Symbol.asyncDispose]();
});

describe('a lock', () => {
  it('waits only for holders of the same name, and not for other keys with the same prefix', async () => {
    await kv.put('jobs/first', 'a key of somebody');
    await using inner = await kv.lock('jobs/7');
    await using lock = await kv.lock('jobs', { timeoutMs: 1_000 });
    expect(inner.token).toBeLessThan(lock.token);
    expect(await kv.holderOf('jobs')).toMatchObject({ key: lock.key });
    expect(await kv.holderOf('jobs/first')).toBeNull();
  });

  it('is granted in order', async () => {
    const first = await kv.lock('jobs');
    const second = kv.lock('jobs');
    await first.release();
    expect((await second).token).toBeGreaterThan(first.token);
    await (await second).release();
    expect([...model.leases.keys()]).toEqual([]);
  });

  it.each([
    ['deleted', (key: string) => kv.delete(key)],
    ['put without its lease', (key: string) => kv.put(key, 'mine')],
  ])('is lost and has its lease revoked when its key is %s', async (_, take) => {
    const lock = await kv.lock('jobs');
    await take(lock.key);
    await until(
      'the lock to be lost and its lease revoked',
      () => lock.signal.aborted && model.leases.size === 0,
    );
    expect(lock.signal.reason).toMatchObject({ code: 'lease_not_found' });
  });

  it('is not reported as lost when it is released', async () => {
    const lock = await kv.lock('jobs');
    await lock.release();
    await (await kv.lock('jobs')).release();
    expect(lock.signal.aborted).toBe(false);
  });

  it('that is not free in time fails with timeout, and leaves no lease behind', async () => {
    await using held = await kv.lock('jobs');
    const failure: unknown = await kv.lock('jobs', { timeoutMs: 20 }).catch((error: unknown) => error);
    expect(isSeaworthyError(failure) && failure.code).toBe('timeout');
    // A lease that is granted after the timeout is revoked in the background.
    await until("the waiter's lease to be revoked", async () => (await kv.leases()).length === 1);
    expect(await kv.holderOf('jobs')).toMatchObject({ key: held.key });
  });
});
