import { logIndex, term, type Entry, type NodeInspection } from '@seaworthy/core';
import { expect, it } from 'vitest';

import type { ApplyBound } from './member-record.ts';
import { RestartGuard } from './restart-guard.ts';

const at = (index: number) => ({ term: term(1), index: logIndex(index) });
const [WRITE, TIME] = [Uint8Array.of(1), Uint8Array.of(2)];
const entry = (index: number, data: Uint8Array = WRITE): Entry => ({ ...at(index), kind: 'command', data });
const entries = (...indexes: number[]): Entry[] => indexes.map((index) => entry(index));

interface Restart {
  /** The commands that follow entry 5; null for one that cannot be read. */
  readonly added?: readonly (Uint8Array | null)[];
  readonly stored?: Pick<ApplyBound, 'housekeeping'>;
  readonly isDurable?: boolean;
  readonly isDamaged?: boolean;
}

/**
 * Sets up a restarted node. Before the restart, it stored a bound with the index `commit` while its log ended at index
 * 5.
 */
async function setUp(commit: number, restart: Restart = {}) {
  const { added = [], stored = { housekeeping: 4 }, isDurable = true, isDamaged = false } = restart;
  const lastIndex = 5 + added.length;
  const view = { commit, durable: lastIndex, last: lastIndex, leader: 'n2' };
  const saves: { bound: ApplyBound | undefined; revokes: boolean; end: () => void }[] = [];
  const record = {
    applyBound: { commit: at(commit), last: at(5), ...stored } as ApplyBound | undefined,
    saveApplyBound: (bound: ApplyBound | undefined, revokes = true) =>
      new Promise<void>((end) => saves.push({ bound: (record.applyBound = bound), revokes, end })),
  };
  const housekeeping = { includes: (command: Uint8Array) => command === TIME, noOp: TIME };
  const guard = new RestartGuard({ record, isDurable, housekeeping, hasRead: () => false });
  const read = () =>
    Promise.resolve(added.flatMap((data, offset) => (data ? [entry(6 + offset, data)] : [])));
  await guard.load(isDamaged ? undefined : { term: 1, lastTerm: 1, lastIndex }, { read });
  guard.start({
    inspect: () => ({ view, applied: commit, termAt: () => 1 }) as unknown as NodeInspection,
    propose: () => expect.fail('the guard proposes only after a failed save'),
  });
  return { guard, view, saves };
}

it('the guard holds back the first entry beyond the apply bound until that entry is durable', async () => {
  const { guard, view, saves } = await setUp(5);
  expect(guard.isCurrent).toBe(true);
  Object.assign(view, { commit: 7, last: 7 });
  const held = guard.gate(entries(6, 7));
  expect(held).toBeInstanceOf(Promise);
  view.durable = 6;
  guard.recheck();
  await held;
  expect([guard.gate(entries(6, 7)), saves]).toEqual([2, []]);
});

it.each([
  ['a write, which has made the old bound void', WRITE, false],
  ['housekeeping, which leaves the old bound valid', TIME, true],
])(
  'the guard tells the member record whether a new apply bound revokes the old one: after %s',
  async (_, command, revokes) => {
    const { guard, view, saves } = await setUp(5);
    Object.assign(view, { commit: 6, last: 6, durable: 6 });
    void guard.gate([entry(6, command)]);
    guard.update(true);
    expect([saves, guard.isSettled]).toMatchObject([[{ bound: { last: at(6) }, revokes }], false]);
  },
);

it('the guard deletes the stored apply bound before it applies entries that were uncommitted when it was stored', async () => {
  const { guard, view, saves } = await setUp(3);
  view.commit = 5;
  expect(guard.gate(entries(3, 4, 5))).toBe(1);
  const held = guard.gate(entries(4, 5));
  expect([held, saves]).toMatchObject([expect.any(Promise), [{ bound: undefined }]]);
  saves[0]?.end();
  await held;
  expect(guard.gate(entries(4, 5))).toBe(2);
});

it('the guard enforces a new apply bound as soon as it begins to store it', async () => {
  const { guard, view } = await setUp(5);
  Object.assign(view, { commit: 6, durable: 6, last: 6 });
  guard.update(true);
  Object.assign(view, { commit: 7, last: 7 });
  expect(guard.gate(entries(6, 7))).toBe(1);
});

it('the guard holds back a housekeeping entry until the next apply bound is stored', async () => {
  const { guard, view, saves } = await setUp(5);
  Object.assign(view, { durable: 6, last: 6 });
  guard.update(true);
  expect(saves).toEqual([]);
  view.commit = 6;
  const held = guard.gate([entry(6, TIME)]);
  expect([held, saves]).toMatchObject([expect.any(Promise), [{ bound: { commit: at(6), last: at(6) } }]]);
  saves[0]?.end();
  await held;
  expect(guard.gate([entry(6, TIME)])).toBe(1);
});

it('a restarted member trusts its apply bound if only housekeeping entries follow it', async () => {
  const { guard } = await setUp(5, { added: [TIME, TIME] });
  expect([guard.restored, guard.isCurrent]).toEqual([at(5), true]);
});

it.each<Restart>([
  { added: [WRITE] },
  { added: [TIME, WRITE] },
  { added: [TIME, null] },
  { added: [TIME, TIME, TIME, TIME, TIME] },
  // An earlier release applies housekeeping entries without storing a bound.
  { added: [TIME], stored: {} },
  { isDurable: false },
  { isDamaged: true },
])('a restarted member neither trusts nor renews its apply bound: %j', async (options) => {
  const { guard, view, saves } = await setUp(5, options);
  view.commit = view.last;
  guard.update(true);
  expect([guard.isCurrent, saves]).toMatchObject([false, [{ bound: undefined }]]);
});
