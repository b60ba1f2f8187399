import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

const CHANGES = 24;

it.each(['stays open', 'is lost'])(
  'a watch whose reader lags by more than the client buffers survives a compaction if its connection %s',
  async (fate) => {
    const server = await startAlone({ memoryBytes: 64 * 2 ** 30 });
    onTestFinished(() => server.end());
    const kv = await connect({ endpoints: server.clientUrl, timeoutMs: 60_000 });
    onTestFinished(() => kv.close());
    const post = (path: string, body: object): Promise<Response> =>
      fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
    const events = (await kv.watch({ prefix: 'k' }).ready())[Symbol.asyncIterator]();
    const put = (at: number) => kv.put(`k${at}`, 'v'.repeat(500_000));
    await Promise.all([events.next(), put(0)]);
    for (let at = 1; at < CHANGES; at++) await put(at);
    if (fate === 'is lost') {
      const opened = vi.spyOn(server.service, 'openWatch');
      for (const account of server.service.memoryGuard.output.accounts) account.drop('by the test');
      await until('the watch to be opened again', () => opened.mock.calls.length > 0);
    }
    expect((await post('kv/compaction', { revision: CHANGES + 1 })).status).toBe(200);
    // Further writes make the store free the compacted history that nobody holds.
    for (let at = 0; at < CHANGES; at++) await kv.put('other', 'v');
    for (let at = 1; at < CHANGES; at++) expect((await events.next()).value?.key).toBe(`k${at}`);
    await events.return();
  },
);

it('ready() rejects for a watch that begins before the history, and resolves for any later one', async () => {
  const server = await startAlone();
  onTestFinished(() => server.end());
  const kv = await connect({ endpoints: server.clientUrl, timeoutMs: 60_000 });
  onTestFinished(() => kv.close());
  for (const value of ['1', '2', '3']) await kv.put('k', value);
  await kv.compact(2);
  await expect(kv.watch({ key: 'k', since: 1 }).ready()).rejects.toMatchObject({ code: 'compacted' });
  await kv.watch({ key: 'k', since: 100 }).ready();
  const watch = await kv.watch({ key: 'k', since: 3 }).ready();
  const events = watch[Symbol.asyncIterator]();
  expect((await events.next()).value?.text).toBe('3');
  await events.return();
});
