import { describe, expect, it } from 'vitest';

import { KeysModel } from '../keys/keys-model.test.support.ts';
import { FakeServer } from '../testing/fake-server.test.support.ts';
import { World } from '../testing/world.test.support.ts';
import { decodeWatch } from '../wire/index.ts';
import { namedEndpoint } from './leader-finder.ts';

/** Places a cluster of one server at an address, replacing any server at that address. */
function place(world: World, address: string, identity: string, floor = 0) {
  const model = new KeysModel();
  const server = new FakeServer('n1', model);
  Object.assign(server, { identity, floor });
  model.serve(server);
  world.network.place(address, server);
  return { model, server };
}

describe.each([
  ['restored', 1_000_000],
  ['new', 0],
])('a client whose cluster is replaced by a %s cluster', (_, floor) => {
  it('ends its lease, lock and watch instead of carrying them into the new cluster', async () => {
    const world = new World(0);
    const old = place(world, 'n1:1', 'a');
    await using client = world.client({ endpoints: 'n1:1' });
    const changes: string[] = [];
    client.on('clusterChange', ({ endpoint }) => changes.push(endpoint));
    const lease = await world.until(client.lease({ ttlMs: 600_000 }));
    const lock = await world.until(client.lock('job', { ttlMs: 600_000 }));
    const watch = (await world.until(client.watch({ key: 'k' }).ready())).revisions().next();
    const unread = await world.until(client.watch({ key: 'k' }).ready());

    const { server, model } = place(world, 'n1:1', 'b', floor);
    old.server.cutAll();
    expect(await world.failure(watch)).toMatchObject({ code: 'compacted' });
    expect(await world.failure(unread.revisions().next())).toMatchObject({ code: 'compacted' });
    await world.clock.advance(1);
    expect([lease.signal.reason, lock.signal.reason]).toMatchObject([
      { code: 'cluster_changed' },
      { code: 'cluster_changed' },
    ]);
    model.leases.set(lease.id, 1_000);
    await world.until(Promise.all([lease.release(), lock.release(), client.put('k', 'v')]));
    const sent = server.received.map(({ command }) => command.request.op).filter((op) => op !== 'watch');
    expect(sent).toEqual(['open-session', 'put']);
    expect(changes).toEqual(['http://n1:1']);
  });

  it('sends a queued write, but does not repeat a write that the old cluster may have applied', async () => {
    const world = new World(0);
    const old = place(world, 'n1:1', 'a');
    await using client = world.client({ endpoints: 'n1:1' });
    await world.until(client.put('k', 'v'));
    old.server.onRequest = () => undefined;
    const unclear = client.append('sent', 'x');
    await world.clock.advance(10);
    const { server } = place(world, 'n1:1', 'b', floor);
    old.server.cutAll();
    await world.clock.advance(10);
    const waiting = client.put('waiting', 'x');
    expect(await world.failure(unclear)).toMatchObject({ code: 'outcome_unknown', outcome: 'unknown' });
    await world.until(waiting);
    expect(server.received.map(({ command }) => command.request.op)).toEqual(['open-session', 'put']);
  });
});

it('a client does not carry a watch into a new cluster, even through a server whose cluster was unknown at first', async () => {
  const world = new World(0);
  const old = place(world, 'n1:1', 'a');
  await using client = world.client({ endpoints: 'n1:1' });
  const watch = (await world.until(client.watch({ key: 'k' }).ready())).revisions().next();
  watch.catch(() => undefined);
  const { server } = place(world, 'n1:1', 'b');
  Object.assign(server, { identity: undefined, leader: null });
  old.server.cutAll();
  await world.clock.advance(2_000);
  expect(server.received).toEqual([]);
  Object.assign(server, { identity: 'b', leader: 'n1' });
  expect(await world.failure(watch)).toMatchObject({ code: 'compacted' });
});

it('a client does not return to the old cluster after it has switched to a restored cluster', async () => {
  const world = new World(0);
  const old = place(world, 'n1:1', 'a');
  await using client = world.client({ endpoints: 'n1:1,n2:1' });
  await world.until(client.get('k'));
  const restored = place(world, 'n2:1', 'b', 1_000_000);
  world.network.place('n1:1', undefined);
  old.server.cutAll();
  await world.until(client.put('k', 'v'));
  world.network.place('n1:1', old.server);
  world.network.place('n2:1', undefined);
  restored.server.cutAll();
  await world.clock.advance(60_000);
  expect(await world.failure(client.get('k'))).toMatchObject({ code: 'cluster_changed', retryable: false });
});

describe('a watch whose only endpoint dies', () => {
  it('continues at another member that the endpoint had advertised', async () => {
    const world = new World(0);
    const { server, model } = place(world, 'n1:1', 'a');
    const other = new FakeServer('n2', model);
    model.serve(other);
    world.network.place('n2:1', other);
    server.memberUrls = ['http://n2:1'];
    await using client = world.client({ endpoints: 'n1:1' });
    const next = (await world.until(client.watch({ key: 'k' }).ready())).revisions().next();
    await world.clock.advance(10);
    world.network.place('n1:1', undefined);
    server.cutAll();
    await using writer = world.client({ endpoints: 'n2:1' });
    await world.until(writer.put('k', 'v'));
    expect(await world.until(next)).toMatchObject({ value: { events: [{ key: 'k' }] } });
  });

  it('fails if no other member is known', async () => {
    const world = new World(0);
    const { server } = place(world, 'n1:1', 'a');
    await using client = world.client({ endpoints: 'n1:1' });
    const next = (await world.until(client.watch().ready())).revisions().next();
    world.network.place('n1:1', undefined);
    server.cutAll();
    expect(await world.failure(next)).toMatchObject({ code: 'unavailable' });
    expect(world.clock.monotonicNow()).toBeGreaterThan(30_000);
    expect(await world.failure(client.watch().ready())).toMatchObject({ code: 'unavailable' });
    expect(() => client.watch({ maxSilenceMs: Number.NaN })).toThrow('maxSilenceMs');
  });

  it.each([5_000, Infinity])(
    "gives up starting after maxSilenceMs, even if the client's timeout is %d ms",
    async (timeoutMs) => {
      const world = new World(0);
      await using client = world.client({ endpoints: 'n1:1', timeoutMs });
      let failure: unknown;
      client
        .watch({ maxSilenceMs: 2_000 })
        .ready()
        .catch((error: unknown) => (failure = error));
      await world.clock.advance(1_900);
      expect(failure).toBeUndefined();
      await world.clock.advance(600);
      expect(failure).toMatchObject({ code: 'unavailable' });
    },
  );
});

it('a client keeps the connection of a watch even if the server refuses the heartbeat', async () => {
  const world = new World(1);
  const server = world.server(1);
  const refusal = { code: 'permission_denied', message: '', leader: null, leaderUrl: null } as const;
  server.onRequest = ({ command: { request }, reply }) => {
    if (request.op === 'watch' && decodeWatch(request.body).stays !== true)
      world.clock.schedule(500, () => reply({ ok: false, refusal }));
  };
  const client = world.client();
  const next = client.watch({ key: 'k', since: 1 }).revisions().next();
  await world.clock.advance(10_000);
  expect(server.connections).toBe(1);
  await client.close();
  expect(await world.failure(next)).toMatchObject({ code: 'closed' });
});

it('a failed release of a lock does not hide the error of the work that was done under the lock', async () => {
  const world = new World(0);
  const { server } = place(world, 'n1:1', 'a');
  await using client = world.client({ endpoints: 'n1:1' });
  const lock = await world.until(client.lock('job', { ttlMs: 600_000 }));
  server.onRequest = () => undefined;
  const errors: string[] = [];
  const work = client
    .increment('n')
    .finally(() => lock.release({ onError: ({ code }) => errors.push(code) }));
  expect(await world.failure(work)).toMatchObject({ outcome: 'unknown' });
  expect(errors).toHaveLength(1);
});

it('a client that was given only TLS endpoints follows no unencrypted address', () => {
  const options = { discover: true, endpoints: ['https://a:1'] };
  expect(['http://b:1', 'https://b:1', 'b:1'].map((url) => namedEndpoint(url, options))).toEqual([
    undefined,
    'https://b:1',
    'https://b:1',
  ]);
});

describe('a client whose own cluster is still running', () => {
  it('does not count the duration of a working connection as time without contact', async () => {
    const world = new World(0);
    const own = place(world, 'n1:1', 'a');
    await using client = world.client({ endpoints: 'n1:1,n2:1' });
    await world.until(client.put('k', 'v'));
    const wiped = place(world, 'n2:1', 'b');
    await world.clock.advance(60_000);
    own.server.leader = null;
    const refusal = { code: 'not_leader', message: '', leader: null, leaderUrl: null } as const;
    own.server.onRequest = ({ reply }) => reply({ ok: false, refusal });
    await world.failure(client.put('k', 'w', { timeoutMs: 60_000 }));
    expect(wiped.server.received).toEqual([]);
  });

  it('stays with that cluster when a read is sent to a restored copy', async () => {
    const world = new World(0);
    const own = place(world, 'n1:1', 'a');
    place(world, 'copy:1', 'b', 1_000_000);
    await using client = world.client({ endpoints: 'n1:1' });
    await world.until(client.put('k', 'v'));
    own.server.cutAll();
    const read = client.get('k', { consistency: 'serializable', endpoint: 'copy:1' });
    expect(await world.failure(read)).toMatchObject({ code: 'cluster_changed' });
    expect((await world.until(client.get('k')))?.text).toBe('v');
  });
});

it('a queued call with a lease id is not sent to a new cluster, in which that id belongs to another lease', async () => {
  const world = new World(0);
  const old = place(world, 'n1:1', 'a');
  await using client = world.client({ endpoints: 'n1:1' });
  const { id } = await world.until(client.lease({ ttlMs: 600_000 }));
  place(world, 'n1:1', 'b').model.leases.set(id, 600_000);
  old.server.cutAll();
  await world.clock.advance(10);
  const failure = await world.failure(client.put('k', 'v', { lease: id }));
  expect(failure).toMatchObject({ code: 'cluster_changed', outcome: 'none', retryable: false });
});
