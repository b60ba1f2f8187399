import { describe, expect, it } from 'vitest';

import type { ClientOptions } from '../options.ts';
import { refusal } from '../testing/model-store.test.support.ts';
import { Regions, ROUND_TRIP_MS, routeOf } from './regions.test.support.ts';

/** Every message takes a millisecond besides its distance. */
const ONE_ROUND_TRIP = ROUND_TRIP_MS + 2;
const TWO_ROUND_TRIPS = 2 * ROUND_TRIP_MS + 2;

function setUp(options: Partial<ClientOptions> = {}, world = new Regions()) {
  const client = world.client(options);
  const [leader, other, near] = world.members;
  let appended = 0;
  const write = (forMs: number): Promise<number> =>
    world.keepCalling(forMs, () => client.append('k', 'x').then(() => appended++));
  const expectEachWriteOnce = (): void => expect(world.store.text('k')).toHaveLength(appended);
  return { world, client, leader, other, near, write, expectEachWriteOnce, route: routeOf(client) };
}

async function besideFollower() {
  const parts = setUp();
  await parts.write(4000);
  expect(parts.route).toEqual(['n1', 'n3']);
  return parts;
}

describe('a client far from the leader', () => {
  it.each([[['n1:1', 'n2:1', 'n3:1']], [['n3:1']], [['n2:1']]])(
    'moves to the nearby follower and stays there, with the endpoints %j',
    async (endpoints) => {
      const { world, write, route, expectEachWriteOnce } = setUp({ endpoints });
      expect(await write(4000)).toBe(ONE_ROUND_TRIP);
      await write(100_000);
      expect([route, world.network.open]).toEqual([['n1', 'n3'], 1]);
      expectEachWriteOnce();
    },
  );

  it('loses no write that is open during the move, even without a session', async () => {
    const { world, client, route } = setUp({ session: false });
    const writes = [];
    for (let number = 0; number < 400; number++) {
      writes.push(client.append('k', 'x'));
      await world.clock.advance(10);
    }
    await world.until(Promise.all(writes));
    expect([route, world.store.text('k')?.length]).toEqual([['n1', 'n3'], 400]);
  });

  it('measures nothing in its first second, or while it is idle', async () => {
    const { world, write } = setUp();
    await write(900);
    await world.clock.advance(600_000);
    expect(world.network.dialled).toEqual(['n1:1']);
    expect(world.members[0].received.map(({ command }) => command.request.op)).not.toContain('query');
  });

  it('leaves nothing open if it is closed while it measures', async () => {
    const { world, client, write } = setUp();
    while (world.network.open < 3) await write(1);
    await client.close();
    await world.clock.advance(500);
    expect([world.network.open, world.clock.timers]).toEqual([0, 0]);
  });

  it('dials no advertised address if discover is off', async () => {
    const { world, write } = setUp({ endpoints: ['n1:1', 'n2:1'], discover: false });
    await write(10_000);
    expect(world.network.dialled).not.toContain('n3:1');
  });

  it('finds the nearby follower behind a balancer', async () => {
    const { world, near, write } = setUp({ endpoints: ['balancer:1'] });
    world.network.place('balancer:1', near);
    world.network.place('n3:1', undefined);
    expect(await write(4000)).toBe(ONE_ROUND_TRIP);
  });

  it('does not wait for a member that hangs', async () => {
    const { world, write } = setUp();
    world.network.silence('n2:1');
    expect(await write(4000)).toBe(ONE_ROUND_TRIP);
  });

  it.each([
    ['is not ready', { ready: false }],
    ['saves no round trip', { quorumMs: 2 * ROUND_TRIP_MS }],
    ['is cut off', { quorumMs: Infinity }],
    ['belongs to another cluster', { cluster: 'other' }],
  ])('avoids a nearby member while it %s', async (_, state) => {
    const { near, write, route } = setUp();
    Object.assign(near, state);
    expect(await write(10_000)).toBe(TWO_ROUND_TRIPS);
    expect(route).toEqual(['n1']);
    Object.assign(near, { ready: true, quorumMs: ROUND_TRIP_MS, cluster: 'test' });
    expect(await write(20_000)).toBe(ONE_ROUND_TRIP);
  });

  it('measures nothing if the servers do not report their readiness', async () => {
    const { world, write } = setUp();
    for (const member of world.members) member.ready = undefined;
    await write(10_000);
    expect(world.network.dialled).toEqual(['n1:1']);
  });

  it('keeps its server for serializable reads, which would otherwise go back in time', async () => {
    const { world, client } = setUp();
    await world.keepCalling(10_000, () => client.get('k', { consistency: 'serializable' }));
    expect(world.network.dialled).toEqual(['n1:1']);
  });
});

describe('a client that uses a nearby follower', () => {
  it.each([
    ['lags', { quorumMs: 600 }],
    ['is cut off', { quorumMs: Infinity }],
    ['has a full disk', { isFull: true, ready: false }],
  ])('goes to the leader within seconds if the follower %s, and stays there', async (_, state) => {
    const { near, write, route, expectEachWriteOnce } = await besideFollower();
    Object.assign(near, state);
    expect(await write(4000)).toBe(TWO_ROUND_TRIPS);
    await write(60_000);
    expect(route).toEqual(['n1', 'n3', 'n1']);
    expectEachWriteOnce();
  });

  it('goes to the leader at once if the follower stops', async () => {
    const { near, write, route } = await besideFollower();
    near.ready = false;
    near.onRequest = (received) => received.reply(refusal('shutting_down'));
    expect(await write(1)).toBeLessThan(5 * ROUND_TRIP_MS);
    expect(route).toEqual(['n1', 'n3', 'n1']);
  });

  it('renews a lease at the leader too, and so on time when the follower hangs', async () => {
    const { world, client, leader, near, write } = await besideFollower();
    const renewals = (): number =>
      leader.received.filter(({ command }) => command.request.op === 'txn').length;
    const lease = await world.until(client.lease({ ttlMs: 2000 }));
    await write(20_000);
    const before = renewals();
    near.onRequest = () => undefined;
    await world.clock.advance(1000);
    expect(renewals()).toBeGreaterThan(before);
    await world.clock.advance(5000);
    expect(lease.signal.aborted).toBe(false);
  });

  it('sends a long write straight to the leader, and stays with the follower', async () => {
    const { world, client, leader, near, route } = await besideFollower();
    await world.until(Promise.all([client.put('long', 'x'.repeat(40_000)), client.put('short', 'x')]));
    const putsAt = ({ received }: typeof near): number[] =>
      received.flatMap(({ command: { request } }) => (request.op === 'put' ? [request.value.length] : []));
    expect([putsAt(leader), putsAt(near), route]).toEqual([[40_000], [1], ['n1', 'n3']]);
  });

  it('sends the excess of a burst straight to the leader, and later writes through the follower again', async () => {
    const { world, client, leader, near, write } = await besideFollower();
    await world.until(Promise.all(Array.from({ length: 10 }, () => client.put('k', 'x'.repeat(10_000)))));
    const putsAt = ({ received }: typeof near): number =>
      received.filter(({ command }) => command.request.op === 'put').length;
    expect([putsAt(leader), putsAt(near)]).toEqual([7, 3]);
    expect(await write(1)).toBe(ONE_ROUND_TRIP);
  });

  it('stays if the whole cluster becomes slow', async () => {
    const { world, write, route } = await besideFollower();
    for (const member of world.members) member.quorumMs = 600;
    await write(30_000);
    expect(route).toEqual(['n1', 'n3']);
  });

  it('stays if its own process is paused again and again', async () => {
    const { world, client, write, route } = await besideFollower();
    for (let pause = 0; pause < 50; pause++) {
      await write(300);
      const read = client.get('k');
      await world.clock.advance(7 * (pause % 10));
      world.clock.freeze(400);
      await world.until(read);
    }
    expect(route).toEqual(['n1', 'n3']);
  });

  it('returns less and less often to a follower that keeps failing', async () => {
    const { world, client, near, write, route } = await besideFollower();
    client.on('connect', ({ node }) => (near.quorumMs = node === 'n3' ? Infinity : ROUND_TRIP_MS));
    near.quorumMs = Infinity;
    await write(120_000);
    expect(route.filter((node) => node === 'n3').length).toBeLessThan(8);
    expect(world.network.open).toBe(1);
  });

  it('follows a change of the leader, and then returns to the follower', async () => {
    const { world, client, write, route, expectEachWriteOnce } = await besideFollower();
    world.elect('n2');
    expect(await write(6000)).toBe(ONE_ROUND_TRIP);
    expect([client.leader, route]).toEqual(['n2', ['n1', 'n3', 'n2', 'n3']]);
    expectEachWriteOnce();
  });

  it('stops measuring once that follower leads', async () => {
    const { world, client, write, route } = await besideFollower();
    world.elect('n3');
    await write(20_000);
    const { length } = world.network.dialled;
    await write(120_000);
    expect([client.leader, route, world.network.dialled.length]).toEqual(['n3', ['n1', 'n3'], length]);
  });

  it('lets the follower catch up before it believes that a watch is denied', async () => {
    const { world, client, near } = await besideFollower();
    for (const member of world.members) {
      const { onRequest } = member;
      let knowsRight = false;
      member.onRequest = (received) => {
        const { request } = received.command;
        knowsRight ||= member === near && request.op === 'query' && !request.serializable;
        if (request.op === 'watch' && !knowsRight) received.reply(refusal('permission_denied'));
        else onRequest(received);
      };
    }
    await world.until(client.watch({ key: 'k', since: 1 }).ready());
  });
});

describe('a client of a local cluster', () => {
  it('opens no other connection and sends no other request', async () => {
    const { world, leader, write } = setUp({}, new Regions(0));
    leader.quorumMs = 50;
    await write(20_000);
    expect(world.network.dialled).toEqual(['n1:1']);
    expect(leader.received.map(({ command }) => command.request.op)).not.toContain('query');
  });

  it('does not take a slow handshake and a slow disk for distance', async () => {
    const { world, client, leader, write } = setUp({}, new Regions(0));
    leader.quorumMs = 50;
    const ready = client.ready();
    world.clock.freeze(200);
    await world.until(ready);
    await write(20_000);
    expect(world.network.dialled).toEqual(['n1:1']);
  });

  it('stays with the leader if all members are equally far away', async () => {
    const { world, write, route } = setUp();
    world.network.distance('n3:1', ROUND_TRIP_MS - 15);
    for (const member of world.members) member.quorumMs = 1;
    await write(20_000);
    expect([route, world.network.open]).toEqual([['n1'], 1]);
  });
});

describe('a watch on a distant member', () => {
  async function watching() {
    const parts = setUp();
    parts.world.store.revision = 41;
    const failures: unknown[] = [];
    const watch = parts.client.watch({ key: 'k', since: 7, maxSilenceMs: Infinity });
    watch[Symbol.asyncIterator]()
      .next()
      .catch((error: unknown) => failures.push(error));
    await parts.world.clock.advance(500);
    return { ...parts, failures };
  }

  it('moves to the nearby member, and resumes after the last revision that it has received', async () => {
    const { world, leader, near, failures } = await watching();
    await world.clock.advance(20_000);
    expect([leader.watchedFrom, near.watchedFrom, failures]).toEqual([[7], [42], []]);
    expect(leader.peers.size).toBe(0);
  });

  it('stays while the nearby member lacks the history that it needs', async () => {
    const { world, near, failures } = await watching();
    near.keepsFrom = 50;
    await world.clock.advance(20_000);
    expect([near.watchedFrom, failures]).toEqual([[], []]);
  });

  it('leaves the nearby member again if that one lags', async () => {
    const { world, leader, near } = await watching();
    await world.clock.advance(20_000);
    near.quorumMs = 3000;
    await world.clock.advance(4000);
    expect(leader.watchedFrom).toEqual([7, 42]);
  });
});
