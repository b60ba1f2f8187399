import { afterEach, describe, expect, it } from 'vitest';

import type { Cancel, Clock } from '../ports/clock.ts';
import type { NodeId } from '../raft/types.ts';
import { SkewedClock } from '../testing/internal/skewed-clock.ts';
import type { Member } from './lab-cluster.test.support.ts';
import { ledgers, one, type Ledger, type LedgerCluster } from './lab-ledger.test.support.ts';

type Server = Member<Ledger, string>;

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

const DRIFT = 0.2;
const leases = { maxClockDrift: DRIFT };
const node = { leases, heartbeatMs: 20, electionTimeoutMs: 100 };

/**
 * A cluster in which the first member's clock runs at the rate `first`, and the other clocks at the rate `others`. The
 * first member leads.
 */
function skewed(first: number, others: number, seed: number): Promise<readonly [Server, readonly Server[]]> {
  return begun({
    seed,
    stepMs: 1,
    node,
    clock: (real, id: NodeId) => new SkewedClock(real, id === 'n1' ? first : others),
  });
}

async function begun(options: Parameters<typeof ledgers>[1]): Promise<readonly [Server, readonly Server[]]> {
  cluster = await ledgers(3, options);
  await one(cluster, 'first');
  const elected = await cluster.elected();
  const leader = cluster.member('n1');
  if (elected !== leader) await cluster.transfer(elected, leader);
  await one(cluster, 'second');
  await cluster.run(100);
  return [leader, cluster.followersOf(leader)];
}

/** A busy leader, whose timers fire late, relies on its lease for longer than it would otherwise remain the leader. */
const BUSY = { offsetMs: 0.2, lateMs: 3 };
const QUIET = { offsetMs: 0.9, lateMs: 0 };

/**
 * A clock whose timers work like those of Node.js: both the current time and the delay are rounded down to whole
 * milliseconds. So timers fire up to one millisecond early, and earlier still if the delay has a fraction.
 */
class WholeClock extends SkewedClock {
  readonly #offsetMs: number;
  readonly #lateMs: number;

  /** Timers fire `lateMs` late, as in a busy process. */
  constructor(real: Clock, { offsetMs, lateMs }: { readonly offsetMs: number; readonly lateMs: number }) {
    super(real, 1);
    this.#offsetMs = offsetMs;
    this.#lateMs = lateMs;
  }

  override monotonicNow(): number {
    return super.monotonicNow() + this.#offsetMs;
  }

  override schedule(delayMs: number, run: () => void): Cancel {
    const now = this.monotonicNow();
    const dueMs = Math.floor(now) + Math.max(1, Math.trunc(delayMs)) + this.#lateMs;
    return super.schedule(dueMs - now, run);
  }
}

/**
 * Cuts the leader off and reads from it continuously. Returns the milliseconds from its last answered read to the first
 * command that another leader acknowledges. The result is negative if the old leader answered a read after that
 * command.
 */
async function marginOf(
  leader: Server,
  followers: readonly Server[],
  eachMs: () => void = () => undefined,
): Promise<number> {
  cluster.hub.cut.add(leader.id);
  let lastAnswer = cluster.clock.monotonicNow();
  let acknowledged: number | null = null;
  for (let waited = 0; waited < 1_500 && acknowledged === null; waited++) {
    leader.node?.read(({ ok }) => {
      if (ok) lastAnswer = cluster.clock.monotonicNow();
    });
    const next = followers.find((member) => member.node?.status().role === 'leader');
    next?.node?.propose(new TextEncoder().encode('x'), ({ ok }) => {
      if (ok) acknowledged ??= cluster.clock.monotonicNow();
    });
    eachMs();
    await cluster.run(1);
  }
  // Keeps reading from the old leader for as long as it might still consider its lease valid.
  for (let waited = 0; waited < 300; waited++) {
    leader.node?.read(({ ok }) => {
      if (ok) lastAnswer = cluster.clock.monotonicNow();
    });
    await cluster.run(1);
  }
  return (acknowledged ?? Number.NaN) - lastAnswer;
}

describe('leases', () => {
  it('let the leader answer reads without sending a message, until they expire', async () => {
    const [leader] = await skewed(1, 1, 1);
    cluster.hub.resetTraffic();
    const reading = cluster.read(leader);
    cluster.clock.runDeferred();
    expect(reading.outcome).toMatchObject({ ok: true });
    expect(cluster.hub.traffic.messages).toBe(0);
    cluster.hub.cut.add(leader.id);
    await cluster.run(60);
    const late = cluster.read(leader);
    cluster.clock.runDeferred();
    expect(late.outcome, 'nobody has answered for too long').toBeNull();
    await cluster.settled(late);
    expect(late.outcome).toMatchObject({ ok: false, error: { code: 'not_leader' } });
  });

  it('are shorter if more clock drift is allowed', async () => {
    const [leader] = await skewed(1, 1, 1);
    cluster.hub.cut.add(leader.id);
    let answered = 0;
    for (; answered < 200; answered++) {
      const reading = cluster.read(leader);
      cluster.clock.runDeferred();
      if (reading.outcome === null) break;
      await cluster.run(1);
    }
    // The lease counts from when the last answered heartbeat was sent, which is at most one heartbeat interval ago.
    const longest = 100 * ((1 - DRIFT) / (1 + DRIFT));
    expect(answered).toBeLessThanOrEqual(longest);
    expect(answered).toBeGreaterThan(longest - 20 - 10);
  });

  for (const [name, first, others] of [
    ['the clocks agree', 1, 1],
    ['the leader’s clock runs as slow and the others’ as fast as was said', 1 - DRIFT, 1 + DRIFT],
    ['the leader’s clock runs as fast and the others’ as slow as was said', 1 + DRIFT, 1 - DRIFT],
  ] as const) {
    it(`expire before another leader acknowledges anything, when ${name}`, async () => {
      const margins: number[] = [];
      for (let seed = 1; seed <= 12; seed++) {
        const [leader, followers] = await skewed(first, others, seed);
        margins.push(await marginOf(leader, followers));
        cluster.verify();
        if (seed < 12) await cluster.stop();
      }
      expect(Math.min(...margins)).toBeGreaterThan(0);
    });
  }

  it.each([
    { heartbeatMs: 4, electionTimeoutMs: 20 },
    { heartbeatMs: 9, electionTimeoutMs: 45 },
    { heartbeatMs: 14, electionTimeoutMs: 70 },
    { heartbeatMs: 52, electionTimeoutMs: 260 },
  ])(
    'expire in time if timers work in whole milliseconds, with heartbeats every $heartbeatMs ms',
    async (times) => {
      const margins: number[] = [];
      for (let seed = 1; seed <= 12; seed++) {
        const [leader, followers] = await begun({
          seed,
          stepMs: 1,
          node: { ...times, leases: { maxClockDrift: 0 } },
          clock: (real, id) => new WholeClock(real, id === 'n1' ? BUSY : QUIET),
        });
        // Varies how long ago the last heartbeat was answered when the leader is cut off.
        await cluster.run(7 * seed);
        // One follower campaigns every five milliseconds, which gives the other follower time to vote. It is thus elected
        // as early as possible, whereas a random election timeout would make it wait longer. The follower with the longer
        // log is chosen, because if one follower happened to lead for a moment, only that follower can win.
        const lastOf = ({ node }: Server): number => node?.status().last ?? 0;
        const eager = (): Server =>
          followers.reduce((best, other) => (lastOf(other) > lastOf(best) ? other : best));
        let passedMs = seed;
        const eachMs = (): void => void (passedMs++ % 5 === 0 && eager().node?.campaign());
        margins.push(await marginOf(leader, followers, eachMs));
        cluster.verify();
        if (seed < 12) await cluster.stop();
      }
      expect(Math.min(...margins)).toBeGreaterThan(0);
    },
  );

  it('expire before another leader acknowledges anything, even if the followers restart at once', async () => {
    for (let seed = 1; seed <= 6; seed++) {
      const [leader, followers] = await skewed(1 - DRIFT, 1 + DRIFT, seed);
      cluster.hub.cut.add(leader.id);
      for (const follower of followers) await cluster.restart(follower);
      // The restarted followers do not remember to which leader they promised not to vote. So they must not vote for
      // any node, including themselves.
      followers[0]?.node?.campaign();
      expect(await marginOf(leader, followers)).toBeGreaterThan(0);
      cluster.verify();
      if (seed < 6) await cluster.stop();
    }
  });

  it('expire too late if clocks drift more than was configured (which shows that the tests above could fail)', async () => {
    const margins: number[] = [];
    for (let seed = 1; seed <= 6; seed++) {
      const [leader, followers] = await skewed(0.5, 1.4, seed);
      margins.push(await marginOf(leader, followers));
      if (seed < 6) await cluster.stop();
    }
    expect(Math.min(...margins)).toBeLessThan(0);
  });

  it('are not used for the rest of the term once the leader has asked a successor to campaign', async () => {
    const [leader, [heir]] = await skewed(1, 1, 3);
    if (heir === undefined) throw new Error('expected followers');
    const { term } = leader.node?.status() ?? {};
    // The request to campaign is delayed on its way to the target, so the transfer times out and the leader continues.
    let asked = 0;
    cluster.hub.watch = (from, to, message) => {
      if (message.type !== 'timeout-now') return true;
      if (asked++ === 0) cluster.hub.deliver(from, to, message, 400);
      return false;
    };
    const transferred = await cluster.finished(
      leader.node?.transferLeadership(heir.id) ?? Promise.resolve(true),
    );
    expect(transferred).toBe(false);
    await cluster.run(100);
    expect(leader.node?.status()).toMatchObject({ role: 'leader', term });
    cluster.hub.resetTraffic();
    const reading = cluster.read(leader);
    cluster.clock.runDeferred();
    expect(reading.outcome, 'not by the lease').toBeNull();
    await cluster.settled(reading);
    expect(reading.outcome).toMatchObject({ ok: true });
    // The late request gets the target elected, and the old leader does not hear of it.
    for (const { id } of cluster.followersOf(leader)) cluster.hub.blocked.add(`${id} ${leader.id}`);
    await cluster.until(() => heir.node?.status().role === 'leader');
    const wrote = await cluster.settled(cluster.propose(heir, 'x'));
    expect(wrote.outcome).toMatchObject({ ok: true });
    const stale = await cluster.settled(cluster.read(leader));
    expect(stale.outcome).toMatchObject({ ok: false });
  });

  it('stay safe if followers are told to forget the leader and to campaign', async () => {
    const [leader, followers] = await skewed(1 - DRIFT, 1 + DRIFT, 4);
    cluster.hub.cut.add(leader.id);
    for (const { node: follower } of followers) {
      follower?.forgetLeader();
      follower?.campaign();
    }
    expect(await marginOf(leader, followers)).toBeGreaterThan(0);
  });
});
