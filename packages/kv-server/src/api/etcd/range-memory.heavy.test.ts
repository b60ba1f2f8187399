import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { startAlone } from '../../testing/server-cluster.ts';

it('a node without free memory refuses lists of very many keys, but not a range of a few long values', async () => {
  const settings = { ...INITIAL_SETTINGS, quotaBytes: 20 * 2 ** 20 };
  // The process alone already uses more memory than this.
  const server = await startAlone({ memoryBytes: 64 * 2 ** 20, settings });
  onTestFinished(() => server.end());
  const post = (path: string, body: object): Promise<Response> =>
    fetch(`${server.clientUrl}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const value = Buffer.alloc(1_000_000).toString('base64');
  for (let key = 1; key <= 10; key++) await post('put', { key: Buffer.of(key).toString('base64'), value });
  const everything = { key: 'AA==', range_end: 'AA==' };
  expect(await (await post('range', everything)).json()).toMatchObject({ count: '10', kvs: { length: 10 } });

  for (let batch = 0; batch < 15; batch++) {
    const puts = Array.from({ length: 4_000 }, (_, at) => ({ request_put: { key: btoa(`${batch}/${at}`) } }));
    const success = Array.from({ length: 40 }, () => ({ request_txn: { success: puts.splice(0, 100) } }));
    expect((await post('txn', { success })).status).toBe(200);
  }
  const lists = Array.from({ length: 3 }, () => ({ request_range: everything }));
  expect(await (await post('txn', { success: lists })).text()).toContain(
    'too little memory for the answer (--memory-bytes)',
  );
  expect(await (await post('range', { ...everything, limit: 3 })).json()).toMatchObject({ count: '60010' });

  const success = [{ request_put: { key: 'AQ==' } }, ...lists];
  expect(await (await post('txn', { success })).text()).toContain('the transaction was carried out, but');
});

it('a node without free memory refuses some concurrent listings of a large value, but still lists keys without values', async () => {
  const settings = { ...INITIAL_SETTINGS, quotaBytes: 12 * 2 ** 20 };
  const server = await startAlone({ memoryBytes: 64 * 2 ** 20, settings });
  onTestFinished(() => server.end());
  const headers = { 'content-type': 'application/octet-stream' };
  await fetch(`${server.clientUrl}/v1/kv/a`, { method: 'PUT', headers, body: 'x'.repeat(1_000_000) });
  const list = async (query = ''): Promise<number> => {
    const response = await fetch(`${server.clientUrl}/v1/kv?prefix=a${query}`);
    await response.arrayBuffer();
    return response.status;
  };
  const statuses = await Promise.all(Array.from({ length: 20 }, () => list()));
  expect([statuses.filter((it) => it === 503).length, await list('&keysOnly=true')]).toEqual([4, 200]);
});

it('a compaction at the revision of a deletion is enough to free the memory of the deleted keys', async () => {
  const server = await startAlone({ memoryBytes: 8 * 2 ** 30 });
  onTestFinished(() => server.end());
  const post = async (path: string, body: object = {}) => {
    const response = await fetch(`${server.clientUrl}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
    return (await response.json()) as { header: { revision: string }; dbSize: string };
  };
  const size = async (): Promise<number> => Number((await post('maintenance/status')).dbSize);
  const value = Buffer.alloc(1_000_000).toString('base64');
  for (let key = 1; key <= 20; key++) await post('kv/put', { key: btoa(`${key}`), value });
  const { header } = await post('kv/deleterange', { key: 'AA==', range_end: 'AA==' });
  expect(await size()).toBeGreaterThan(20_000_000);
  await post('kv/compaction', { revision: header.revision });
  await until('the size to fall', size, { accept: (bytes) => bytes < 1_000_000 });
});
