import type { Client, SeaworthyError } from '@seaworthy/client';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

const HOUR = { ttlMs: 3_600_000 };

let cluster: TestCluster;
let kv: Client;
beforeAll(async () => {
  cluster = await startTestCluster({ client: { timeoutMs: 60_000 } });
  kv = cluster.client;
});
afterAll(() => cluster.close());

it("an election's ttlMs sets the TTL of its candidates' leases", async () => {
  await using leadership = await kv.election('job', HOUR).campaign();
  const lease = (await kv.get(leadership.key))?.lease ?? 0;
  expect((await kv.transaction({ then: [{ lease }] })).results).toMatchObject([HOUR]);
});

it('tx.get and tx.delete refuse options, also in a typed scope', async () => {
  const schema = {
    '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
  } as const;
  await kv.scope('typed/', { schema }).transaction(async (tx) => {
    await expect(tx.get('key', { revision: 1 } as never)).rejects.toThrow('tx.get has no option "revision"');
    expect(() => tx.delete('key', { previous: true } as never)).toThrow('tx.delete has no option "previous"');
  });
});

it("an error from the first read of a transaction has the key and the caller's stack", async () => {
  const key = 'k'.repeat(100_000);
  const error = await kv
    .scope('scope/')
    .transaction(async function readsTooLongKey(tx) {
      await tx.get(key);
    })
    .catch((error: unknown) => error as SeaworthyError);
  expect(error?.stack).toContain('readsTooLongKey');
  expect(error?.key).toBe(key);
});

it("a registration's update accepts a timeout and a signal", async () => {
  await using client = await cluster.connect();
  const registration = await client.register('service', 'first', HOUR);
  const refused = registration.update('never', { signal: AbortSignal.abort() });
  await expect(refused).rejects.toMatchObject({ code: 'aborted', outcome: 'none' });
  cluster.cutOff(client);
  const late = registration.update('second', { timeoutMs: 1 });
  await expect(late).rejects.toMatchObject({ code: 'timeout', outcome: 'unknown', key: 'service' });
});

it('a registration refuses a listener for an unknown event', async () => {
  await using registration = await kv.register('other', 'value', HOUR);
  expect(() => registration.on('lots' as never, () => undefined)).toThrow('registered, lost or error');
});
