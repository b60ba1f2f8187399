import { expect, it, onTestFinished } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { startAlone } from '../../testing/server-cluster.ts';

it('a node without free memory refuses a long range and answers one with a limit', async () => {
  const settings = { ...INITIAL_SETTINGS, quotaBytes: 12 * 2 ** 20 };
  // The process alone takes all of this memory.
  const server = await startAlone({ memoryBytes: 64 * 2 ** 20, settings });
  onTestFinished(() => server.end());
  const post = (path: string, body: object): Promise<Response> =>
    fetch(`${server.clientUrl}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const value = Buffer.alloc(1_000_000).toString('base64');
  for (let key = 1; key <= 10; key++) await post('put', { key: Buffer.of(key).toString('base64'), value });
  const everything = { key: 'AA==', range_end: 'AA==' };
  expect(await (await post('range', everything)).text()).toContain(
    'too little memory for the answer (--memory-bytes)',
  );
  expect(await (await post('range', { ...everything, limit: 3 })).json()).toMatchObject({ count: '10' });

  const success = [{ request_put: { key: 'AQ==' } }, { request_range: everything }];
  expect(await (await post('txn', { success })).text()).toContain('the transaction was carried out, but');
});

it('a node without free memory stops giving long pages, and goes on with short ones', async () => {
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
