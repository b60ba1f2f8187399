import { describe, expect, it } from 'vitest';

import type { ConnectSocket, SocketHandlers } from '../system/ports.ts';
import { World } from '../testing/world.test.support.ts';

/** A server that takes `answerMs` to answer. The socket reports progress during the first `progressMs` of that time. */
function slowWorld(answerMs: number, progressMs: number) {
  const world = new World(1);
  let latest: SocketHandlers | undefined;
  const connectSocket: ConnectSocket = (url, handlers) =>
    world.network.connectSocket(url, (latest = handlers));
  world.server(1).onRequest = (received) => {
    const handlers = latest;
    for (let ms = 500; ms <= progressMs; ms += 500) world.clock.schedule(ms, () => handlers?.onProgress?.());
    world.clock.schedule(answerMs, () => received.reply(world.store.apply(received.bytes)));
  };
  return { world, connectSocket };
}

describe('a slow answer', () => {
  it('is awaited beyond the default timeout as long as its bytes keep arriving', async () => {
    const { world, connectSocket } = slowWorld(12_000, 12_000);
    expect(await world.until(world.client({ connectSocket }).get('k'))).toBeNull();
    expect(world.network.dialled).toHaveLength(1);
  });

  it('does not prevent a session from opening, even if it takes longer than five seconds', async () => {
    const { world, connectSocket } = slowWorld(8000, 8000);
    const write = world.client({ connectSocket }).put('k', 'v', { timeoutMs: 20_000 });
    await expect(world.until(write)).resolves.toHaveProperty('revision');
  });

  it.each([
    ['the call', {}, { timeoutMs: 5000 }, 5000],
    ['the client', { timeoutMs: 5000 }, {}, 5000],
    ['a default client', {}, {}, 120_000],
  ])('times out at the limit of %s', async (_, ofClient, ofCall, limitMs) => {
    const { world, connectSocket } = slowWorld(130_000, 130_000);
    const call = world.client({ connectSocket, ...ofClient }).get('k', ofCall);
    await expect(world.clock.until(call, 200_000)).rejects.toMatchObject({ code: 'timeout' });
    expect(world.clock.monotonicNow()).toBe(limitMs);
  });

  it('is abandoned one attempt timeout after its last bytes arrived', async () => {
    const { world, connectSocket } = slowWorld(60_000, 2000);
    void world.client({ connectSocket }).get('k');
    await world.clock.advance(2990);
    expect(world.network.dialled).toHaveLength(1);
    await world.clock.advance(100);
    expect(world.network.dialled).toHaveLength(2);
  });

  it('that shows no progress arrives on a retry with a longer attempt timeout, which applies only to that call', async () => {
    const { world } = slowWorld(3000, 0);
    const client = world.client({ timeoutMs: 15_000 });
    expect(await world.until(client.get('k'))).toBeNull();
    expect(world.network.dialled).toHaveLength(3);
    void client.get('k');
    await world.clock.advance(1100);
    expect(world.network.dialled).toHaveLength(4);
  });
});

it.each([1, 3])(
  'a client keeps only one connection even if handshakes take 4 s (servers: %i)',
  async (size) => {
    const world = new World(size);
    const connectSocket: ConnectSocket = (url, handlers) =>
      world.network.connectSocket(url, {
        ...handlers,
        onMessage: (message) => void world.clock.schedule(4000, () => handlers.onMessage(message)),
      });
    await world.until(world.client({ connectSocket }).ready());
    expect(world.network.open).toBe(1);
  },
);

it('a client lists the members even if the server takes three seconds to answer', async () => {
  const world = new World(1);
  const answer = { status: 200, body: { cluster: 'c', identity: 'i', members: [], leader: 'n1' } };
  const client = world.client({
    requestJson: () => new Promise((resolve) => world.clock.schedule(3000, () => resolve(answer))),
  });
  expect(await world.until(client.members.list({ timeoutMs: 10_000 }))).toMatchObject({ members: [] });
});

it('a slow answer still arrives on a connection that the client no longer uses for new calls', async () => {
  const { world, connectSocket } = slowWorld(12_000, 12_000);
  const client = world.client({ connectSocket });
  const long = client.get('long');
  await world.clock.advance(100);
  const refusal = { code: 'not_leader', message: 'for the test', leader: null, leaderUrl: null } as const;
  world.server(1).onRequest = (received) => received.reply({ ok: false, refusal });
  await world.failure(client.get('short', { timeoutMs: 100 }));
  expect(await world.until(long)).toBeNull();
});

describe('while the link is busy with a series of slow reads', () => {
  /** Each read takes 600 ms, during which the link shows progress. `putMs` is how long a put takes. */
  async function busyClient(putMs: number) {
    const world = new World(1);
    let handlers: SocketHandlers | undefined;
    const client = world.client({
      connectSocket: (url, given) => world.network.connectSocket(url, (handlers = given)),
    });
    await world.until(client.put('k', 'first'));
    world.server(1).onRequest = (received) => {
      const isRead = received.command.request.op === 'get';
      if (isRead) for (const ms of [200, 400]) world.clock.schedule(ms, () => handlers?.onProgress?.());
      world.clock.schedule(isRead ? 600 : putMs, () => received.reply(world.store.apply(received.bytes)));
    };
    const read = (): void => void client.get('k').then(read, () => undefined);
    read();
    return { world, client };
  }

  it('a write that the cluster does not answer ends at the default timeout', async () => {
    const { world, client } = await busyClient(200_000);
    const since = world.clock.monotonicNow();
    await expect(world.clock.until(client.put('k', 'v'), 200_000)).rejects.toMatchObject({
      outcome: 'unknown',
    });
    expect(world.clock.monotonicNow() - since).toBe(5000);
  });

  it('a write that takes less than the default timeout succeeds', async () => {
    const { world, client } = await busyClient(4900);
    await expect(world.until(client.put('k', 'v'))).resolves.toHaveProperty('revision');
  });
});
