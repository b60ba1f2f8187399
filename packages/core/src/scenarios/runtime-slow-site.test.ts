import { afterEach, describe, expect, it } from 'vitest';

import { FAIR } from '../testing/internal/unreliable-hub.ts';
import { ledgers, type LedgerCluster } from './lab-ledger.test.support.ts';

const MINUTE_MS = 60_000;

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

/** Starts three nodes with the default election timeout of 500 ms. */
async function startOn(roundTripMs: number, diskMs: number): Promise<void> {
  cluster = await ledgers(3, { diskMs, stepMs: 20, node: { forwardProposals: true } });
  cluster.hub.weather = { ...FAIR, minDelayMs: roundTripMs / 2, maxDelayMs: roundTripMs / 2 };
}

/** Waits for a leader, and has it commit one command. */
async function write(): Promise<NonNullable<LedgerCluster['leader']>> {
  await cluster.until(() => cluster.leader !== undefined, MINUTE_MS);
  const leader = await cluster.elected();
  const { outcome } = await cluster.settled(cluster.propose(leader, 'x'));
  expect(outcome).toMatchObject({ ok: true });
  return leader;
}

function warnings(): string[] {
  return cluster.members
    .flatMap(({ events }) => events)
    .flatMap((event) => (event.type === 'warning' && event.code === 'slow_election' ? [event.message] : []));
}

describe('a cluster whose election timeout is too short', () => {
  it.each([
    { roundTripMs: 1_200, diskMs: 0 },
    { roundTripMs: 2, diskMs: 700 },
    { roundTripMs: 800, diskMs: 400 },
  ])(
    'can still replace its leader, but logs a warning (round trip: $roundTripMs ms, sync: $diskMs ms)',
    async ({ roundTripMs, diskMs }) => {
      await startOn(roundTripMs, diskMs);
      await cluster.crash(await write());
      const successor = await write();
      await cluster.run(10_000);
      expect(cluster.leader).toBe(successor);
      expect(warnings()[0]).toMatch(/election timeout of 500 ms\. Raise electionTimeoutMs/);
    },
  );

  it("answers reads and proposals on a follower, once the follower has noticed that the leader's replies are slow", async () => {
    await startOn(700, 0);
    const [follower] = cluster.followersOf(await write());
    if (follower === undefined) throw new Error('there is no follower');
    await cluster.run(2_000);
    for (let count = 0; count < 2; count++) {
      await cluster.settled(cluster.read(follower));
      await cluster.run(2_000);
    }
    expect((await cluster.settled(cluster.read(follower))).outcome).toMatchObject({ ok: true });
    expect((await cluster.settled(cluster.propose(follower, 'y'))).outcome).toMatchObject({ ok: true });
  });
});

describe('a cluster whose election timeout suits its network and disks', () => {
  it('replaces its leader without a warning', async () => {
    await startOn(100, 20);
    await cluster.crash(await write());
    await write();
    expect(warnings()).toEqual([]);
  });
});
