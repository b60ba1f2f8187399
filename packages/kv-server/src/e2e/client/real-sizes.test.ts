import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { GrpcClient } from '@seaworthy/test-support/clients';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

async function setUp() {
  const server = await startAlone({ memoryBytes: 64 * 2 ** 30 });
  onTestFinished(() => server.end());
  const post = (path: string, body: object): Promise<Response> =>
    fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  return { server, post };
}

it('a native watch reserves memory for its key until it ends', async () => {
  const { server } = await setUp();
  const kv = await connect({ endpoints: server.clientUrl });
  onTestFinished(() => kv.close());
  const release = vi.fn();
  vi.spyOn(server.service.memoryGuard, 'reserveWatchKeys').mockImplementation((bytes) =>
    bytes > 60_000 ? release : () => undefined,
  );
  const key = 'k'.repeat(60_000);
  const events = (await kv.watch({ key }).ready())[Symbol.asyncIterator]();
  // `ready` has made a short watch of its own.
  release.mockClear();
  await Promise.all([events.next(), kv.put(key, 'v')]);
  expect(release).not.toHaveBeenCalled();
  await events.return();
  await until('the memory to be released', () => release.mock.calls.length > 0);
});

it('a gRPC call reserves memory for a long token until it ends, and is refused without it', async () => {
  const { server } = await setUp();
  const grpc = new GrpcClient(new URL(server.clientUrl).host);
  onTestFinished(() => grpc.close());
  const release = vi.fn();
  vi.spyOn(server.service.memoryGuard, 'reserveWatchKeys').mockReturnValueOnce(release).mockReturnValue(null);
  const status = (): Promise<unknown> => grpc.call('etcdserverpb.Maintenance/Status');
  grpc.token = 't'.repeat(10_000);
  await status();
  await until('the memory to be released', () => release.mock.calls.length > 0);
  await expect(status()).rejects.toThrow('too little memory');
  grpc.token = 'short';
  await status();
});

it("a transaction of etcd's JSON holds request memory for its decoded size", async () => {
  const { server, post } = await setUp();
  const hold = vi.spyOn(server.service.memory, 'hold');
  const compare = Array.from({ length: 128 }, () => ({ key: 'aw==' }));
  expect((await post('kv/txn', { compare })).status).toBe(200);
  expect(hold.mock.lastCall?.[0]).toBeGreaterThan(40_000);
});

it("a list of etcd's JSON gives its memory back once it has been sent", async () => {
  const { server, post } = await setUp();
  const value = Buffer.alloc(600_000).toString('base64');
  for (const key of ['AQ==', 'Ag==', 'Aw==']) await post('kv/put', { key, value });
  const all = { key: 'AA==', range_end: 'AA==' };
  expect(await (await post('kv/range', all)).json()).toMatchObject({ kvs: { length: 3 } });
  await until('the memory to be released', () => server.service.memoryGuard.lists.heldBytes === 0);

  // The gateway writes a long line of a stream in pieces.
  const watch = await post('watch', { create_request: { ...all, start_revision: 5, prev_kv: true } });
  await post('kv/deleterange', all);
  let text = '';
  for await (const chunk of watch.body as AsyncIterable<Uint8Array>) {
    text += Buffer.from(chunk).toString();
    if (text.split('\n').length > 2) break;
  }
  expect(JSON.parse(text.split('\n')[1] as string)).toMatchObject({ result: { events: { length: 3 } } });
});

it.each([
  ['/v1/txn', { then: Array.from({ length: 1_000 }, () => ({ get: 'k' })) }],
  ['/v3/kv/txn', { compare: Array.from({ length: 128 }, () => ({ key: 'aw==' })) }],
])('%s waits for memory before it parses many values, unlike a long string', async (path, body) => {
  const { server } = await setUp();
  const { parsed, total } = server.service.memory;
  const post = async (to: string, json: object): Promise<number> => {
    const headers = { 'content-type': 'application/json' };
    return (await fetch(server.clientUrl + to, { method: 'POST', headers, body: JSON.stringify(json) }))
      .status;
  };
  parsed.tryTake(total);
  const status = post(path, body);
  await until('the request to wait', () => parsed.waiting === 1);
  expect(await post('/v1/txn', { then: [{ put: 'other', value: JSON.stringify(body) }] })).toBe(200);
  parsed.release(total);
  expect(await status).toBe(200);
  await until('the memory to be released', () => parsed.taken === 0);
});

it('a long list of leases counts at its decoded size, and takes turns with other lists', async () => {
  const { server, post } = await setUp();
  const kv = await connect({ endpoints: server.clientUrl, timeoutMs: 60_000 });
  onTestFinished(() => kv.close());
  const then = Array.from({ length: 1_000 }, () => ({ grant: 600_000 }));
  for (let round = 0; round < 2; round++) await kv.transaction({ then });
  const { lists, output } = server.service.memoryGuard;

  const add = vi.spyOn(output, 'add');
  await (await fetch(`${server.clientUrl}/v1/leases`)).json();
  expect(add).toHaveBeenCalledWith(2_000 * 64);

  lists.turns.tryTake(1);
  vi.spyOn(lists, 'hasRoom').mockReturnValue(false);
  const listed = post('lease/leases', {});
  await until('the list to wait', () => lists.turns.waiting === 1);
  lists.turns.release(1);
  expect(await (await listed).json()).toMatchObject({ leases: { length: 2_000 } });
  await until('the memory to be released', () => lists.heldBytes + lists.turns.taken === 0);
});
