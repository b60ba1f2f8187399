import { nodeId, type NodeStatus } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { settlePromises } from '@seaworthy/core/internal/testing';
import { expect, it } from 'vitest';

import type { PeerHooks, PeerNetwork } from '../membership/peers.ts';
import { announceSnapshots } from './announce-snapshots.ts';
import { PauseAnnouncer } from './pause-announcer.ts';

/** Sets up member a with three peers: b answers, c runs an earlier release, and d is down. */
function setUp(): { clock: VirtualClock; pauses: PauseAnnouncer; seen: string[] } {
  const clock = new VirtualClock();
  const seen: string[] = [];
  const network = {
    addressOf: (peer: string) => peer,
    links: () => [...'bcd'].map((peer) => ({ peer, state: peer === 'd' ? 'dialling' : 'open' })),
    async ask(address: string, { forMs }: { forMs: number }): Promise<void> {
      await Promise.resolve();
      if (address === 'd') await new Promise(() => undefined);
      if (address === 'c') throw new Error('refused');
      seen.push(`${address} ${forMs}`);
    },
  } as unknown as PeerNetwork;
  const configuration = { voters: [...'abcd'], outgoing: [], learners: [] };
  const status = (): NodeStatus => ({ configuration }) as unknown as NodeStatus;
  const excuse = (peer: string, forMs: number): void => void seen.push(`excuse ${peer} ${forMs}`);
  const pauses = new PauseAnnouncer(clock);
  pauses.attach({ node: { id: nodeId('a'), status, excuse }, network });
  return { clock, pauses, seen };
}

it('a member announces a pause before its work, and renews the announcement until all work is done', async () => {
  const { clock, pauses, seen } = setUp();
  const work = (ms: number): Promise<void> =>
    pauses.during(() => (seen.push('work'), new Promise((resolve) => clock.schedule(ms, resolve))));
  void work(100);
  void work(1_500);
  await clock.advanceUntil(() => clock.monotonicNow() > 5_000, 6_000, 100);
  expect(seen[0]).toBe('b 5000');
  expect(seen.slice(seen.lastIndexOf('work'))).toEqual(['work', 'b 5000', 'b 1000']);
});

it('a node tolerates an announced pause only from members, and only for a limited time', async () => {
  const { pauses, seen } = setUp();
  const { answer } = pauses.extend({ answer: () => Promise.resolve('other') } as unknown as PeerHooks);
  await answer({ ask: 'pause', forMs: 1e9 }, nodeId('b'));
  await answer({ ask: 'pause', forMs: 1 }, nodeId('stranger'));
  expect(await answer({ ask: 'pause', forMs: -1 }, nodeId('b'))).toBe('other');
  expect(seen).toEqual(['excuse b 5000']);
});

it('a member announces a pause for a snapshot, unless its last snapshot was recent and quick', async () => {
  const { clock, pauses, seen } = setUp();
  const wrap = announceSnapshots(pauses, { released: null }, clock);
  const isAnnounced = async (afterMs: number, takesMs: number): Promise<boolean> => {
    clock.advance(afterMs);
    seen.length = 0;
    await wrap(() => Promise.resolve(clock.advance(takesMs)));
    await settlePromises();
    return seen.length > 0;
  };
  expect(await isAnnounced(0, 0)).toBe(true);
  expect(await isAnnounced(1_000, 30)).toBe(false);
  expect(await isAnnounced(1_000, 0)).toBe(true);
  expect(await isAnnounced(61_000, 0)).toBe(true);
});
