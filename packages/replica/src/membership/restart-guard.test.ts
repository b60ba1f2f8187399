import { logIndex, term, type Entry, type NodeInspection } from '@seaworthy/core';
import { expect, it } from 'vitest';

import type { ApplyBound } from './member-record.ts';
import { RestartGuard } from './restart-guard.ts';

const at = (index: number) => ({ term: term(1), index: logIndex(index) });
const entries = (...indexes: number[]): Entry[] => indexes.map((index) => at(index) as Entry);

/** A node that has restarted with the bound `commit`, and a log that ends at 5 unless `lastIndex` differs. */
function setUp(commit: number, { lastIndex = 5, isDurable = true, isDamaged = false } = {}) {
  const view = { commit, durable: lastIndex, last: lastIndex, leader: 'n2' };
  const saves: { bound: ApplyBound | undefined; end: () => void }[] = [];
  const record = {
    applyBound: { commit: at(commit), last: at(5) } as ApplyBound | undefined,
    saveApplyBound: (bound: ApplyBound | undefined) =>
      new Promise<void>((end) => saves.push({ bound: (record.applyBound = bound), end })),
  };
  const guard = new RestartGuard({ record, isDurable, hasRead: () => false });
  guard.load(isDamaged ? undefined : { term: 1, lastTerm: 1, lastIndex });
  guard.start({ inspect: () => ({ view, applied: commit, termAt: () => 1 }) as unknown as NodeInspection });
  return { guard, view, saves };
}

it('holds back the entry after a bound until it is durable, and writes nothing for that', async () => {
  const { guard, view, saves } = setUp(5);
  expect(guard.isCurrent).toBe(true);
  Object.assign(view, { commit: 7, last: 7 });
  const held = guard.gate(entries(6, 7));
  expect(held).toBeInstanceOf(Promise);
  view.durable = 6;
  guard.recheck();
  await held;
  expect([guard.gate(entries(6, 7)), saves]).toEqual([2, []]);
});

it('removes a bound from the disk before it applies the entries that were uncommitted then', async () => {
  const { guard, view, saves } = setUp(3);
  view.commit = 5;
  expect(guard.gate(entries(3, 4, 5))).toBe(1);
  const held = guard.gate(entries(4, 5));
  expect([held, saves]).toMatchObject([expect.any(Promise), [{ bound: undefined }]]);
  saves[0]?.end();
  await held;
  expect(guard.gate(entries(4, 5))).toBe(2);
});

it('keeps a new bound from the moment at which its write begins', () => {
  const { guard, view } = setUp(5);
  Object.assign(view, { commit: 6, durable: 6, last: 6 });
  guard.update(true);
  Object.assign(view, { commit: 7, last: 7 });
  expect(guard.gate(entries(6, 7))).toBe(1);
});

it.each([{ lastIndex: 6 }, { isDurable: false }, { isDamaged: true }])(
  'neither trusts nor renews a bound with %o',
  (options) => {
    const { guard, view, saves } = setUp(5, options);
    view.commit = view.last;
    guard.update(true);
    expect([guard.isCurrent, saves]).toMatchObject([false, [{ bound: undefined }]]);
  },
);
