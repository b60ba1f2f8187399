import { once } from 'node:events';
import { connect } from 'node:http2';

import { connect as connectNative } from '@seaworthy/client';
import { expect, it, onTestFinished } from 'vitest';

import { watchRequest, watchResponse } from '../../api/etcd/messages.ts';
import { DEFAULT_SETTINGS } from '../../machine/entries/settings.ts';
import { startAlone } from '../../testing/server-cluster.ts';

const KEYS = 50;

it('a watch receives all previous values of a 75 MB deletion, split into fragments', async () => {
  const server = await startAlone({
    memoryBytes: 2 ** 33,
    settings: { ...DEFAULT_SETTINGS, historyBytes: 2 ** 28 },
  });
  const client = connect(server.clientUrl);
  onTestFinished(async () => {
    client.destroy();
    await server.end();
  });
  const post = async (path: string, body: object): Promise<string> =>
    await (
      await fetch(`${server.clientUrl}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) })
    ).text();
  const value = Buffer.alloc(1_500_000).toString('base64');
  for (let key = 1; key <= KEYS; key++) await post('put', { key: Buffer.of(key).toString('base64'), value });

  const stream = client.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.Watch/Watch',
    'content-type': 'application/grpc',
  });
  const all = { key: Buffer.of(0), range_end: Buffer.of(0) };
  stream.write(watchRequest.encodeFramed({ create_request: { ...all, prev_kv: true, fragment: true } }));
  await once(stream, 'readable');
  await post('deleterange', { key: 'AA==', range_end: 'AA==' });

  let [unread, events] = [Buffer.alloc(0), 0];
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
      const end = 5 + unread.readUInt32BE(1);
      const response = watchResponse.decode(unread.subarray(5, end));
      expect(response.canceled).toBe(false);
      events += response.events.filter(({ prev_kv }) => prev_kv?.value.length === 1_500_000).length;
      unread = unread.subarray(end);
    }
    if (events === KEYS) break;
  }
  expect(events).toBe(KEYS);
});

it('a native watch receives every previous value when over 10,000 large keys are deleted', async () => {
  const server = await startAlone({
    memoryBytes: 2 ** 33,
    settings: { ...DEFAULT_SETTINGS, historyBytes: 2 ** 28 },
  });
  const kv = await connectNative({ endpoints: [server.clientUrl], timeoutMs: 60_000 });
  onTestFinished(async () => {
    await kv.close();
    await server.end();
  });
  const value = 'v'.repeat(5_000);
  for (let part = 0; part < 21; part++)
    await Promise.all(Array.from({ length: 500 }, (_, at) => kv.put(`k/${part}/${at}`, value)));
  const since = (await kv.put('last', '')).revision + 1;
  const body = JSON.stringify({ key: 'AA==', range_end: 'AA==' });
  await (await fetch(`${server.clientUrl}/v3/kv/deleterange`, { method: 'POST', body })).text();
  let events = 0;
  for await (const { previous } of kv.watch({ prefix: 'k/', since, previous: true }))
    if (previous?.text === value && ++events === 10_500) break;
  expect(events).toBe(10_500);
});
