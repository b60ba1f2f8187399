import { nodeId, type NodeStatus } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { describe, expect, it } from 'vitest';

import { settingsWithin, stateMemoryOf } from '../admission/memory-budget.ts';
import { INITIAL_SETTINGS, type Settings } from '../machine/entries/settings.ts';
import { MemberMemory } from './member-memory.ts';

const MIB = 1_048_576;
const [tiny, small, large] = [256, 512, 4096].map((size) => stateMemoryOf(size * MIB, {})) as [
  number,
  number,
  number,
];
const within = (stateMemory: number): Settings => settingsWithin(stateMemory, INITIAL_SETTINGS);

interface Cluster {
  /**
   * The memory that n2, n3 and so on have reported. Undefined stands for a member that n1 has not been in contact with.
   */
  readonly others: readonly (number | string | undefined)[];
  readonly current: Settings;
  /** The memory of n1, the leader. */
  readonly own?: number;
  readonly usedMebibytes?: number;
  readonly accessMebibytes?: number;
  readonly settings?: Settings;
}

function memoryOf({
  others,
  current,
  own = large,
  usedMebibytes = 0,
  accessMebibytes = 0,
  settings = INITIAL_SETTINGS,
}: Cluster): MemberMemory {
  const ids = [own, ...others].map((_, position) => nodeId(`n${position + 1}`));
  return new MemberMemory({
    stateMemory: () => own,
    settings,
    stateMachine: {
      settings: current,
      access: { bytes: accessMebibytes * MIB },
      store: { bytesWithOverhead: usedMebibytes * MIB },
    },
    node: () => ({
      id: nodeId('n1'),
      status: () => ({ configuration: configuration(ids.slice(0, 3), ids.slice(3)) }) as NodeStatus,
    }),
    transport: () => ({
      peerFacts: (id) => {
        const reported = others[ids.indexOf(id) - 1];
        return reported === undefined ? undefined : { stateMemory: String(reported) };
      },
    }),
  });
}

const fit = (cluster: Cluster): Settings => memoryOf(cluster).fit(cluster.settings ?? INITIAL_SETTINGS);

describe('the limits of a cluster', () => {
  it('follow the memory of the smallest member, whether that lowers or raises them', () => {
    expect(fit({ others: [small], current: within(large) })).toEqual(within(small));
    expect(fit({ others: [large], current: within(large), own: small })).toEqual(within(small));
    expect(fit({ others: [large], current: within(small) })).toEqual(within(large));
  });

  it('may fall but not rise while the leader has not heard from every member', () => {
    const others = [undefined];
    expect(fit({ others, current: within(small) })).toEqual(within(small));
    expect(fit({ others, current: within(large), own: small })).toEqual(within(small));
    expect(fit({ others, current: { ...INITIAL_SETTINGS, quotaBytes: 0 } })).toEqual(within(large));
  });

  it('ignore a member that does not report its memory', () => {
    expect(fit({ others: ['many', '', '-1'], current: within(small) })).toEqual(within(large));
  });

  it('use an explicitly configured quota even if the leader has not heard from every member', () => {
    const settings = { ...INITIAL_SETTINGS, quotaBytes: 0 };
    expect(fit({ others: [undefined], current: within(small), own: small, settings }).quotaBytes).toBe(0);
  });

  it('are reported together with the members whose memory determines the quota', () => {
    const setBy = (cluster: Cluster): readonly string[] => memoryOf(cluster).quotaSetBy;
    expect(setBy({ others: [large, large, tiny], current: within(tiny) })).toEqual(['n4']);
    expect(setBy({ others: [large, large, undefined], current: within(tiny) })).toEqual(['n4']);
    expect(setBy({ others: [large + 9 * MIB, large], current: within(large) })).toEqual(['n1', 'n2', 'n3']);
    expect(setBy({ others: [tiny], current: { ...INITIAL_SETTINGS, quotaBytes: MIB } })).toEqual([]);
  });
});

describe('a member that is too small for the data', () => {
  const three = { others: [large, large], current: within(large), usedMebibytes: 20 };

  it('is not admitted, even if the quota is set explicitly', () => {
    expect(memoryOf(three).whyTooSmall(tiny)).toMatch(/quota of 8 MiB, and the data take 20 MiB/);
    expect(
      memoryOf({ ...three, settings: { ...INITIAL_SETTINGS, quotaBytes: 0 } }).whyTooSmall(tiny),
    ).not.toBeNull();
    expect(memoryOf(three).whyTooSmall(small)).toBeNull();
  });

  it('is never a node with about as much memory as the current members, even if the store is full', () => {
    const full = memoryOf({ own: small, others: [small, small], current: within(small), usedMebibytes: 83 });
    expect(full.whyTooSmall(small - 9 * MIB)).toBeNull();
    expect(full.problems).toEqual([]);
  });

  it.each([
    ['a learner', { ...three, others: [large, large, tiny] }, /^n4 has too little/],
    ['a voter', { ...three, others: [large, tiny] }, /^n3 has too little/],
    ['the leader', { ...three, own: tiny }, /^n1 has too little/],
  ])('is reported, and does not lower the quota (the member is %s)', (_, cluster, problem) => {
    expect(fit(cluster)).toEqual(within(large));
    expect(memoryOf(cluster).problems).toEqual([expect.stringMatching(problem)]);
  });

  it('lowers the quota if a majority of the voters is that small', () => {
    expect(fit({ ...three, others: [tiny, tiny] })).toEqual(within(tiny));
  });
});

describe('users, roles and tokens', () => {
  const cluster = { others: [large, small], current: within(small) };

  it.each([
    [8, 83],
    [28, 63],
    [500, 42],
  ])('of %i MiB leave a quota of %i MiB', (accessMebibytes, quota) => {
    const { quotaBytes, historyPoolBytes } = memoryOf({ ...cluster, accessMebibytes }).fit(INITIAL_SETTINGS);
    expect([quotaBytes, historyPoolBytes]).toEqual([quota * MIB, quota * MIB]);
  });

  it.each([
    [0, 49.5],
    [73, 18],
    [200, 8],
  ])('beside keys of %i MiB may take %d MiB', (usedMebibytes, limit) => {
    expect(memoryOf({ ...cluster, usedMebibytes }).maxAccessBytes).toBe(limit * MIB);
  });

  it('get no more room while the smallest member is down', () => {
    expect(memoryOf({ ...cluster, others: [large, undefined] }).maxAccessBytes).toBe(49.5 * MIB);
  });
});
