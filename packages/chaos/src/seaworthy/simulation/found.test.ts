import { shareOf } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { chooseOrdinaryPlan, choosePlan } from './choose-plan.ts';
import type { Plan } from './plan.ts';
import { simulate } from './simulate.ts';

/** Regression tests: bugs that the simulator found, each with its shrunk plan. */
const FOUND: readonly (readonly [what: string, seed: number, plan: Partial<Plan>])[] = [
  [
    'a node that waited to be added by a program knew no peer, and so accepted no message',
    1,
    {
      size: 1,
      spares: 1,
      durationMs: 5_000,
      faults: [{ type: 'membership', atMs: 3_000, add: [2], addLearners: [], remove: [] }],
    },
  ],
  [
    'a learner that was removed took its silent leader for alive, and never asked whether it is a member',
    1,
    {
      size: 1,
      spares: 1,
      durationMs: 8_000,
      changedBy: 'operators',
      faults: [
        { type: 'join', atMs: 2_000, node: 2, as: 'learner', invited: false, replaces: null },
        { type: 'member', atMs: 2_400, change: 'remove', member: 2 },
      ],
    },
  ],
  [
    'a node that was removed before it had received anything knew no peer from which to learn of it',
    1,
    {
      size: 1,
      spares: 1,
      durationMs: 6_000,
      changedBy: 'operators',
      faults: [
        { type: 'join', atMs: 2_000, node: 2, as: 'learner', invited: false, replaces: null },
        { type: 'member', atMs: 2_230, change: 'remove', member: 2 },
      ],
    },
  ],
  [
    'a node of release 0.1.0 refused to be upgraded, as its list still named a member that a program had removed',
    1,
    {
      size: 3,
      spares: 0,
      durationMs: 7_000,
      isOld: true,
      faults: [
        { type: 'membership', atMs: 3_000, add: [], addLearners: [], remove: [3] },
        { type: 'upgrade', atMs: 5_000, nodes: [1] },
      ],
    },
  ],
  [
    'clients of a cluster of release 0.1.0 refused its only member once that was upgraded',
    397,
    {
      size: 3,
      spares: 0,
      durationMs: 11_250,
      link: { minDelayMs: 0.5, maxDelayMs: 3.5, loss: 0, duplication: 0, reordering: 0 },
      electionTimeoutMs: 500,
      heartbeatMs: 100,
      snapshotEveryEntries: 100_000,
      keepEntries: 5,
      maxAppendBytes: 4_000,
      maxLogMemoryBytes: 1_000_000,
      clients: 1,
      operationsPerSecond: 30,
      keys: 5,
      byName: false,
      leaseDrift: null,
      forwardProposals: true,
      isOld: true,
      changedBy: 'programs',
      faults: [
        { type: 'membership', atMs: 4_247, add: [3], addLearners: [], remove: ['follower'] },
        { type: 'membership', atMs: 6_343, add: [3, 1], addLearners: [], remove: [3] },
        { type: 'upgrade', atMs: 9_874, nodes: [3] },
        { type: 'upgrade', atMs: 10_374, nodes: [1] },
      ],
    },
  ],
  [
    'a node that was away while all others were replaced knew none of them, and refused them',
    1,
    {
      size: 5,
      spares: 0,
      durationMs: 40_000,
      changedBy: 'operators',
      faults: [
        { type: 'crash', atMs: 3_000, forMs: 35_000, nodes: [5], survival: 1 },
        ...[1, 2, 3, 4].map((node) => ({
          type: 'emptied-disk' as const,
          atMs: 8_000 * node - 4_000,
          forMs: 100,
          nodes: [node],
        })),
      ],
    },
  ],
  [
    'an id was given to a second data directory, when the first had been a member for a moment only',
    1,
    {
      size: 1,
      spares: 1,
      durationMs: 12_000,
      changedBy: 'operators',
      faults: [
        { type: 'join', atMs: 2_000, node: 2, as: 'learner', invited: false, replaces: null },
        { type: 'member', atMs: 2_400, change: 'remove', member: 2 },
        { type: 'join', atMs: 6_000, node: 2, as: 'voter', invited: false, replaces: null },
      ],
    },
  ],
  [
    'the checker took a lock for held twice, as no watch reported when its holder had released it',
    20_019,
    { lulls: 1 },
  ],
  [
    'an old copy of a disk was let in, as its log was longer, and applied entries that had been replaced',
    15_661,
    {},
  ],
  ['a node without data took the place of a founder, when its empty log had been repaired', 1_517, {}],
  ['the same, where the founder was still a voter', 14_674, {}],
  ['the checker forgot what a node had acknowledged before its disk was damaged', 1_218, {}],
  ['operators let a node wait for members that had all left', 171, {}],
  ['operators gave up removing a member, as there was no leader just then', 1_248, {}],
  ['a promotion brought back a member that had just been removed, and the majority was lost', 207_491, {}],
  [
    'a node that a program added again had forgotten the member that led by then',
    1,
    {
      size: 3,
      spares: 1,
      durationMs: 20_000,
      faults: [
        { type: 'membership', atMs: 2_000, add: [4], addLearners: [], remove: [2] },
        { type: 'membership', atMs: 7_000, add: [], addLearners: [], remove: [4] },
        { type: 'membership', atMs: 11_000, add: [2], addLearners: [], remove: [] },
        { type: 'transfer', atMs: 15_000, to: 2 },
        { type: 'membership', atMs: 17_000, add: [4], addLearners: [], remove: [] },
      ],
    },
  ],
  ['operators started the only founder on an empty disk as if it were still alone', 203_532, {}],
  ['a cluster was upgraded before it had ever had a leader', 201_711, {}],
  ['connections of clients went on breaking after everything was healed', 104_950, {}],
  ['the checker took the first identity of an old cluster for a second bootstrap', 211_991, {}],
  ['the checker blamed a leader for refusing a disk that had lost what it acknowledged', 407_197, {}],
  [
    'a node that waited for a program refused a leader that its options did not name',
    1,
    {
      size: 3,
      spares: 2,
      durationMs: 12_000,
      faults: [
        { type: 'membership', atMs: 3_000, add: [4], addLearners: [], remove: [] },
        { type: 'transfer', atMs: 6_000, to: 4 },
        { type: 'membership', atMs: 9_000, add: [5], addLearners: [], remove: [] },
      ],
    },
  ],
  ['a program added a node that had left before its cluster got an identity', 308_613, {}],
  ['a node that had died while it asked to join was taken in after its successor', 407_328, {}],
  ['a paused leader passed its time on to its successor, and leases ended early', 21_996, {}],
  ['the checker gave the changes of a move to an equal one that was never answered', 22_550, {}],
  ['two removals at once left a majority that needed an emptied member', 8_431, {}],
  [
    'the workload never began a watch again that had ended because no server served it',
    1,
    {
      size: 1,
      spares: 0,
      durationMs: 40_000,
      keysLoad: { clients: 5, operationsPerSecond: 8, keys: 3, bulk: 0, compaction: 0 },
      faults: [{ type: 'crash', atMs: 3_000, forMs: 33_000, nodes: [1], survival: 1 }],
    },
  ],
  [
    'a simulated process that had given up on its slow disk kept its lock',
    1,
    {
      size: 3,
      spares: 0,
      durationMs: 14_000,
      faults: [
        { type: 'slow-disk', atMs: 2_000, forMs: 9_000, node: 1, factor: 10_000 },
        { type: 'crash', atMs: 3_000, forMs: 9_000, nodes: [1], survival: null },
      ],
    },
  ],
  [
    'a node that joined a recovered cluster gave a watch the changes of the old one while it replayed them',
    50_596,
    {},
  ],
  [
    'a repaired log took a misdirected old record for its last, and the node voted for a shorter log',
    51_898,
    {},
  ],
  [
    'the checker missed a damaged snapshot that a process had set aside before it lost its power while it started',
    1,
    {
      size: 3,
      spares: 0,
      durationMs: 6_000,
      faults: [
        { type: 'snapshot', atMs: 1_500, node: 3 },
        { type: 'bit-rot', atMs: 2_000, node: 3, where: 'snapshot' },
        { type: 'crash', atMs: 3_010, forMs: 100, nodes: [3], survival: 1 },
      ],
    },
  ],
];

describe('the simulator no longer finds that', () => {
  it.each(shareOf(FOUND))('%s', async (_what, seed, plan) => {
    // A pinned seed keeps the kind of plan that it was found with, whatever kind `choosePlan` gives it by now.
    const drawn = choosePlan(seed, plan);
    const found = drawn.features === undefined ? chooseOrdinaryPlan(seed, plan) : drawn;
    const { violation } = await simulate(found);
    expect(violation).toBeNull();
  });
});
