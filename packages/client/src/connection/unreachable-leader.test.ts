import { describe, expect, it } from 'vitest';
import { FakeServer } from '../testing/fake-server.test.support.ts';
import { World } from '../testing/world.test.support.ts';
import { Follower } from './follower.test.support.ts';

const LEADER = 'n2.invalid:7400';

/** `n1:1` follows `n2`, which the client cannot reach. */
function setUp() {
  const world = new World(1);
  const follower = new Follower('n1', world.store, 'n2', `http://${LEADER}`);
  world.network.place('n1:1', follower);
  return { world, follower, leader: new FakeServer('n2', world.store) };
}

describe('an unreachable leader', () => {
  it("is reached through a follower, after one attempt at the leader's advertised address", async () => {
    const { world, follower } = setUp();
    const client = world.client();
    await world.until(client.append('k', 'a'));
    await world.until(client.append('k', 'b'));
    expect(world.store.text('k')).toBe('ab');
    expect(world.network.dialled).toEqual(['n1:1', LEADER, 'n1:1']);
    expect(follower.asked).toBe(1);
    expect(world.clock.monotonicNow()).toBeLessThan(60);
    expect(client.leader).toBe('n2');
  });

  it('does not delay calls when its address is a black hole', async () => {
    const { world } = setUp();
    world.network.silence(LEADER);
    await world.until(world.client().put('k', 'v'));
    expect(world.clock.monotonicNow()).toBeLessThan(300);
    expect(world.network.open).toBe(1);
  });

  it('is not dialled at its advertised address if discover is off', async () => {
    const { world, follower } = setUp();
    await world.until(world.client({ discover: false }).put('k', 'v'));
    expect([world.network.dialled, follower.asked]).toEqual([['n1:1'], 1]);
  });

  it('is used directly as soon as it becomes reachable', async () => {
    const { world, follower, leader } = setUp();
    const client = world.client();
    await world.until(client.put('k', ''));
    const { onRequest } = follower;
    let answerLate: (() => void) | undefined;
    follower.onRequest = (received) => {
      if (answerLate === undefined) answerLate = () => onRequest(received);
      else onRequest(received);
    };
    world.network.place(LEADER, leader);
    await world.clock.advance(1000);
    const late = client.append('k', 'late');
    await world.until(client.append('k', 'a'));
    await world.clock.advance(10);
    await world.until(client.append('k', 'b'));
    answerLate?.();
    await world.until(late);
    expect(world.store.text('k')).toBe('ablate');
    expect(leader.calls).toHaveLength(1);
    expect(world.network.open).toBe(1);
  });

  it('is probed less and less often, and not at all by an idle client', async () => {
    const { world } = setUp();
    const client = world.client();
    const looks = (): number => world.network.dialled.filter((endpoint) => endpoint === LEADER).length;
    for (let second = 0; second < 600; second++) {
      await world.until(client.get('k'));
      await world.clock.advance(1000);
    }
    expect(looks()).toBeGreaterThan(10);
    expect(looks()).toBeLessThan(20);
    const before = looks();
    await world.clock.advance(600_000);
    expect(looks()).toBe(before);
  });

  it('does not keep the client from connecting directly to the next leader', async () => {
    const { world, follower } = setUp();
    const client = world.client();
    await world.until(client.put('k', '1'));
    const next = new FakeServer('n3', world.store);
    world.network.place('n3:1', next);
    follower.leader = 'n3';
    follower.leaderUrl = 'http://n3:1';
    await world.until(client.put('k', '2'));
    expect(next.calls).toHaveLength(1);
  });

  it('that was reachable before may have died, so the client waits before it uses a follower', async () => {
    const world = new World(3);
    const followers = [1, 2].map((place) => {
      const follower = new Follower(`n${place}`, world.store, 'n3', 'http://n3:1');
      world.network.place(`n${place}:1`, follower);
      return follower;
    });
    world.server(3).leader = 'n3';
    const client = world.client();
    await world.until(client.put('k', '1'));
    world.network.place('n3:1', undefined);
    const put = client.put('k', '2');
    await world.clock.advance(900);
    expect(followers.map(({ asked }) => asked)).toEqual([0, 0]);
    await world.until(put);
    expect(followers.reduce((sum, { asked }) => sum + asked, 0)).toBe(1);
    expect(world.clock.monotonicNow()).toBeLessThan(1300);
  });
});
