import { describe, expect, it } from 'vitest';
import { refusal } from '../testing/model-store.test.support.ts';
import { World } from '../testing/world.test.support.ts';
import { FakeServer } from '../testing/fake-server.test.support.ts';

describe('the search for the leader', () => {
  it('tries the other endpoints if a follower names a leader whose address is unknown', async () => {
    const world = new World(3);
    for (const server of world.servers) server.leader = 'n3';
    await world.until(world.client().put('k', 'v'));
    expect(world.network.dialled).toEqual(['n1:1', 'n2:1', 'n3:1']);
    expect(world.clock.monotonicNow()).toBeLessThan(20);
  });

  it('goes straight to a leader whose address is known', async () => {
    const world = new World(4);
    const client = world.client();
    for (const server of world.servers) server.leader = 'n4';
    await world.until(client.get('k'));
    for (const server of world.servers) server.leader = 'n2';
    world.server(4).onRequest = ({ reply }) => {
      reply(refusal('not_leader', 'n2'));
    };
    await world.until(client.get('k'));
    expect(world.network.dialled).toEqual(['n1:1', 'n2:1', 'n3:1', 'n4:1', 'n2:1']);
  });

  it('learns the leader’s address from a refusal if the client was given only a follower’s address', async () => {
    const world = new World(2);
    for (const server of world.servers) server.leader = 'n2';
    world.server(1).onRequest = ({ reply }) => {
      reply(refusal('not_leader', 'n2', 'http://n2:1'));
    };
    await world.until(world.client({ endpoints: 'n1:1' }).put('k', 'v'));
    expect(world.network.dialled).toEqual(['n1:1', 'n2:1']);
    expect(world.store.text('k')).toBe('v');
  });

  it('uses only the configured endpoints if discover is off', async () => {
    const world = new World(2);
    for (const server of world.servers) server.leader = 'n2';
    world.server(1).onRequest = ({ reply }) => {
      reply(refusal('not_leader', 'n2', 'http://n2:1'));
    };
    const client = world.client({ endpoints: 'n1:1', discover: false });
    expect(await world.failure(client.put('k', 'v'))).toMatchObject({
      code: 'unavailable',
      outcome: 'none',
      retryable: true,
      cause: { code: 'not_leader' },
    });
    expect(new Set(world.network.dialled)).toEqual(new Set(['n1:1']));
    expect(world.network.dialled.length).toBeLessThan(60);
  });

  it('ignores invalid addresses', async () => {
    const world = new World(1);
    let refused = 0;
    world.server(1).onRequest = (received) => {
      if (refused++ < 3) received.reply(refusal('not_leader', 'n9', 'gopher://n9'));
      else received.reply(world.store.apply(received.bytes));
    };
    await world.until(world.client().put('k', 'v'));
    expect(world.store.text('k')).toBe('v');
  });

  it('keeps cycling through the endpoints until the deadline if there is no leader', async () => {
    const world = new World(3);
    for (const server of world.servers) server.leader = null;
    const error = await world.failure(world.client().put('k', 'v'));
    expect(error).toMatchObject({ code: 'unavailable', outcome: 'none' });
    expect((error.cause as Error).message).toContain('knows no leader');
    expect(world.clock.monotonicNow()).toBe(5000);
    expect(world.network.dialled.slice(0, 4)).toEqual(['n1:1', 'n2:1', 'n3:1', 'n1:1']);
    expect(world.network.dialled.length).toBeGreaterThan(12);
    expect(world.network.dialled.length).toBeLessThan(60);
  });

  it('finds a newly elected leader within the maximum backoff delay', async () => {
    const world = new World(3);
    for (const server of world.servers) server.leader = null;
    world.clock.schedule(1500, () => {
      for (const server of world.servers) server.leader = 'n2';
    });
    await world.until(world.client().put('k', 'v'));
    expect(world.clock.monotonicNow()).toBeLessThan(2100);
  });

  it('does not go in circles when servers point at each other', async () => {
    const world = new World(2);
    world.server(1).leader = 'n2';
    world.server(2).leader = 'n1';
    expect(await world.failure(world.client().get('k'))).toMatchObject({ code: 'unavailable' });
    expect(world.network.dialled.length).toBeLessThan(300);
  });

  it('does not go in circles when a server refuses requests but names itself as the leader', async () => {
    const world = new World(1);
    world.server(1).onRequest = ({ reply }) => {
      reply(refusal('not_leader', 'n1', 'http://n1:1'));
    };
    expect(await world.failure(world.client().get('k'))).toMatchObject({ code: 'unavailable' });
    expect(world.network.dialled.length).toBeLessThan(240);
  });

  it('does not return to a dead leader that other servers still name', async () => {
    const world = new World(3);
    const client = world.client();
    await world.until(client.get('k'));
    world.network.place('n1:1', undefined);
    const from = world.network.dialled.length;
    const get = client.get('k');
    await world.clock.advance(200);
    expect(world.network.dialled.slice(from).filter((endpoint) => endpoint === 'n1:1')).toEqual([]);
    for (const server of world.servers) server.leader = 'n3';
    await world.until(get);
  });

  it('is not held up by addresses that never respond', async () => {
    const world = new World(4);
    for (const server of world.servers) server.leader = 'n4';
    for (const endpoint of ['n1:1', 'n2:1', 'n3:1']) world.network.silence(endpoint);
    await world.until(world.client().put('k', 'v'));
    expect(world.clock.monotonicNow()).toBeLessThan(800);
    expect(world.network.open).toBe(1);
  });

  it('skips addresses that refuse connections', async () => {
    const world = new World(3);
    for (const server of world.servers) server.leader = 'n3';
    world.network.place('n1:1', undefined);
    world.network.place('n2:1', undefined);
    await world.until(world.client().put('k', 'v'));
    expect(world.clock.monotonicNow()).toBeLessThan(20);
  });

  it('works with two addresses of the same server', async () => {
    const world = new World(1);
    const follower = world.server(1);
    world.network.place('alias:1', follower);
    const leader = new FakeServer('n2', world.store, 'n2');
    follower.leader = 'n2';
    world.network.place('n2:1', leader);
    await world.until(world.client({ endpoints: 'n1:1,alias:1,n2:1' }).put('k', 'v'));
    expect(leader.calls).toHaveLength(1);
  });

  it('does not use a server of another cluster', async () => {
    const world = new World(1);
    const mismatch = new FakeServer('n1');
    mismatch.cluster = 'another';
    const client = world.client({ endpoints: 'n1:1,n2:1' });
    await world.until(client.put('k', 'v'));
    world.network.place('n1:1', undefined);
    world.network.place('n2:1', mismatch);
    expect(await world.failure(client.put('k', 'w'))).toMatchObject({ code: 'unavailable', outcome: 'none' });
    expect(mismatch.received).toEqual([]);
    expect(mismatch.connections).toBeGreaterThan(0);
  });

  it("avoids an unrelated cluster of the same name until the client's own cluster has long been unreachable", async () => {
    const world = new World(1);
    const [first, mismatch] = [new FakeServer('n1'), new FakeServer('n1')];
    first.identity = 'a';
    mismatch.identity = 'b';
    world.network.place('n1:1', first);
    const client = world.client({ endpoints: 'n1:1,n2:1' });
    await world.until(client.put('k', 'v'));
    await world.clock.advance(60_000);
    world.network.place('n1:1', undefined);
    world.network.place('n2:1', mismatch);
    const failure = await world.failure(client.put('k', 'w'));
    expect(failure).toMatchObject({ code: 'cluster_changed', outcome: 'none', retryable: false });
    expect(mismatch.received).toEqual([]);
    await world.clock.advance(30_000);
    await world.until(client.put('k', 'w'));
    expect(mismatch.received).not.toEqual([]);
  });

  it('is idle when no call waits', async () => {
    const world = new World(1);
    world.network.place('n1:1', undefined);
    const client = world.client();
    await world.failure(client.get('k', { timeoutMs: 300 }));
    await world.clock.advance(1000);
    const { length } = world.network.dialled;
    await world.clock.advance(60_000);
    expect(world.network.dialled.length).toBe(length);
    expect(world.clock.timers).toBe(0);
  });

  it('stops when no call waits for a connection any more', async () => {
    const world = new World();
    world.network.place('n1:1', undefined);
    await using client = world.client();
    expect(await world.failure(client.ready({ timeoutMs: 300 }))).toMatchObject({ code: 'unavailable' });
    await world.clock.advance(1000);
    const dialled = world.network.dialled.length;
    await world.clock.advance(10_000);
    expect(world.network.dialled.length).toBe(dialled);
  });
});
