import { nodeId, type NodeId, type NodeStatus } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { leaderStatus } from '../membership/node-status.test.support.ts';
import { DiskMonitor, withDiskReport, type Disk } from './disk-monitor.ts';

const FINE: Disk = { isFull: false, syncMs: 2 };
const FULL: Disk = { isFull: true, syncMs: 2 };

/** Sets up the leader of a cluster of three. `others` holds the disk reports with which n2 and n3 answer. */
function lead(others: Readonly<Record<string, unknown>>) {
  const clock = new VirtualClock();
  const fake = { ...leaderStatus() };
  const transferees: NodeId[] = [];
  const peers = ['n2', 'n3'].map((id) => ({
    id: nodeId(id),
    match: fake.last,
    state: 'replicate' as const,
    recentlyActive: true,
  }));
  const status = (): NodeStatus => ({ ...fake, peers, voters: ['n1', 'n2', 'n3'].map(nodeId) });
  const node = {
    status,
    subscribe: () => () => undefined,
    transferLeadership: async (to: NodeId) => transferees.push(to) > 0,
  };
  let disk = FINE;
  const said: string[] = [];
  const watch = new DiskMonitor({
    clock,
    node,
    network: {
      addressOf: (id) => `${id}:7500`,
      ask: async (address) => {
        const answer = others[address.slice(0, 2)];
        if (answer === undefined) throw new Error('unsupported');
        return await Promise.resolve(answer);
      },
    },
    readDisk: () => disk,
    onWarning: ({ message }) => said.push(message),
  });
  const pass = async (ms: number): Promise<void> => {
    for (let past = 0; past < ms; past += 1_000) {
      clock.advance(1_000);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const has = (now: Disk): void => void (disk = now);
  return { fake, transferees, said, pass, has, watch };
}

describe('a leader', () => {
  it('hands over to a node with free space if its own disk is full', async () => {
    const { transferees, said, pass, has } = lead({ n2: FULL, n3: FINE });
    await pass(10_000);
    expect(transferees).toEqual([]);
    has(FULL);
    await pass(5_000);
    expect(transferees).toEqual(['n3']);
    expect(said).toEqual([expect.stringMatching(/no space .*: transferring leadership to n3$/)]);
  });

  it('keeps its leadership if no peer reports free space, and tries again later', async () => {
    const others: Record<string, unknown> = { n2: FULL };
    const { transferees, said, pass, has } = lead(others);
    has(FULL);
    await pass(20_000);
    expect(transferees).toEqual([]);
    expect(said).toEqual([expect.stringMatching(/no other node has a better disk$/)]);
    others['n3'] = FINE;
    await pass(15_000);
    expect(transferees).toEqual(['n3']);
  });

  it('hands over to a node with a much faster disk if its own disk stays slow', async () => {
    const { transferees, pass, has } = lead({
      n2: { isFull: false, syncMs: 200 },
      n3: { isFull: false, syncMs: 20 },
    });
    has({ isFull: false, syncMs: 500 });
    await pass(4_000);
    has(FINE);
    await pass(1_000);
    has({ isFull: false, syncMs: 500 });
    await pass(4_000);
    expect(transferees).toEqual([]);
    await pass(1_000);
    expect(transferees).toEqual(['n3']);
  });

  it('keeps its leadership if all disks are slow', async () => {
    const slow = { isFull: false, syncMs: 300 };
    const all = lead({ n2: slow, n3: slow });
    all.has(slow);
    await all.pass(10_000);
    const follower = lead({ n2: FINE, n3: FINE });
    follower.fake.role = 'follower';
    follower.has(FULL);
    await follower.pass(10_000);
    expect([all.transferees, follower.transferees, follower.said]).toEqual([[], [], []]);
  });
});

it('a node answers the request for its disk report, and passes other requests on', async () => {
  const hooks = withDiskReport(
    {
      facts: () => ({}),
      judge: () => null,
      onObjection: () => undefined,
      answer: (question) => Promise.resolve({ question }),
    },
    () => FULL,
  );
  expect(await hooks.answer({ ask: 'disk' }, nodeId('n2'))).toEqual(FULL);
  for (const question of [{ ask: 'who' }, null, 'disk'])
    expect(await hooks.answer(question, nodeId('n2'))).toEqual({ question });
});
