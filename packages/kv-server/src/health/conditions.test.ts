import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Alarms } from '../machine/alarms.ts';
import { Conditions, type Share } from './conditions.ts';

const GIB = 2 ** 30;

function setUp() {
  const clock = new VirtualClock();
  let wallMs = Date.parse('2026-01-01');
  clock.wallNow = () => wallMs + clock.monotonicNow();
  const stateMachine = {
    alarms: new Alarms(),
    liveBytes: 0,
    quotaBytes: 100,
    store: { quotaUsedBytes: 0, quotaCountsOverhead: false },
  };
  const disk = { isFull: false, syncMs: 1 };
  const space = { free: 50 * GIB, total: 100 * GIB };
  const certificate = {
    expiry: { endsAt: wallMs + 400 * 86_400_000, what: 'CN=root in ca.crt' },
    revocationsEndAt: Infinity,
    trouble: null as string | null,
  };
  const memory: { used: number; limit: number } & Share = { used: 1, limit: 100 };
  const diverged = new Map<string, { index: number; agreedAt: number; isOutvoted: boolean }>();
  const smallMembers: string[] = [];
  const conflicts = new Map<string, number>();
  const told: string[] = [];
  const conditions = new Conditions({
    clock,
    stateMachine,
    disk: () => disk,
    space: () => Promise.resolve({ ...space }),
    certificates: [certificate],
    digests: { diverged },
    smallMembers: () => smallMembers,
    conflicts: () => conflicts,
    memory: () => [memory],
    onWarning: ({ code, message }) => told.push(`${code}: ${message}`),
  });
  const wrong = async (): Promise<string[]> => {
    // Run two checks, because the disk space that one check measures is only evaluated by the next check.
    for (let looks = 0; looks < 2; looks++) {
      clock.advance(5_000);
      await Promise.resolve();
    }
    return conditions.all.filter(({ ok }) => !ok).map(({ name }) => name);
  };
  const setClock = (byMs: number): void => void (wallMs += byMs);
  return {
    clock,
    stateMachine,
    disk,
    space,
    certificate,
    memory,
    diverged,
    smallMembers,
    conflicts,
    told,
    conditions,
    wrong,
    setClock,
  };
}

it.each<[string, (all: ReturnType<typeof setUp>) => void, RegExp]>([
  ['disk-full', ({ disk }) => (disk.isFull = true), /Free space/],
  ['disk-space', ({ space }) => (space.free = 3 * GIB), /3072 of 102400 MiB left.*free space/],
  ['disk-space', ({ stateMachine }) => (stateMachine.liveBytes = 50 * GIB), /51200 of 102400 MiB left/],
  ['disk-slow', ({ disk }) => (disk.syncMs = 150), /faster disk/],
  ['memory', ({ memory }) => (memory.used = 80), /80 % \(80 of 100 bytes\).*give it more/],
  ['quota', ({ stateMachine }) => (stateMachine.store.quotaUsedBytes = 85), /85 %.*delete keys/],
  [
    'quota',
    ({ stateMachine }) => (stateMachine.store = { quotaUsedBytes: 85, quotaCountsOverhead: true }),
    /85 %.*smallest member.*more memory/,
  ],
  ['clock', ({ setClock }) => setClock(-5_000), /jumped by -5000 ms/],
  [
    'certificates',
    ({ certificate }) => (certificate.expiry.endsAt -= 390 * 86_400_000),
    /CN=root in ca.crt expires in 9 days.*Replace/,
  ],
  [
    'certificates',
    ({ certificate }) => (certificate.revocationsEndAt = Date.parse('2026-01-01T06:00Z')),
    /ends at 2026-01-01T06:00:00.000Z.*Replace ca.crl/,
  ],
  [
    'alarm',
    ({ stateMachine }) => stateMachine.alarms.set({ kind: 'NOSPACE', member: '1' }, true, 5),
    /alarm NOSPACE/,
  ],
  ['certificates', ({ certificate }) => (certificate.trouble = 'no file'), /no file/],
  [
    'diverged',
    ({ diverged }) => diverged.set('n3', { index: 9, agreedAt: 4, isOutvoted: true }),
    /index 9, last equal at 4.*Stop n3/,
  ],
  [
    'diverged',
    ({ diverged }) => diverged.set('n3', { index: 9, agreedAt: 0, isOutvoted: false }),
    /no majority.*delete nothing/,
  ],
  ['small-member', ({ smallMembers }) => smallMembers.push('n4 has too little memory'), /n4 .*remove it/],
  ['lost-writes', ({ conflicts }) => conflicts.set('n2', 31), /from index 31 .*n2 has them/],
])('the condition %s is reported once when it begins and once when it ends', async (name, begin, remedy) => {
  const all = setUp();
  const { told, wrong, disk, space, memory, stateMachine, certificate, clock } = all;
  expect(await wrong()).toEqual([]);
  begin(all);
  expect(await wrong()).toEqual([name]);
  expect(await wrong()).toEqual([name]);
  expect(told).toEqual([expect.stringMatching(remedy) as string]);
  Object.assign(disk, { isFull: false, syncMs: 1 });
  space.free = space.total;
  memory.used = 1;
  all.diverged.clear();
  all.conflicts.clear();
  all.smallMembers.length = 0;
  stateMachine.alarms = new Alarms();
  stateMachine.store.quotaUsedBytes = 0;
  stateMachine.liveBytes = 0;
  Object.assign(certificate, { expiry: { endsAt: Infinity }, revocationsEndAt: Infinity, trouble: null });
  if (name === 'clock') clock.advance(600_000);
  expect(await wrong()).toEqual([]);
  expect(told).toHaveLength(2);
});

it('a condition does not flap when a measurement fluctuates around its threshold', async () => {
  const { stateMachine, told, wrong, conditions } = setUp();
  for (const used of [79, 80, 79, 76, 81]) {
    stateMachine.store.quotaUsedBytes = used;
    await wrong();
  }
  expect(told).toHaveLength(1);
  conditions.stop();
  stateMachine.store.quotaUsedBytes = 0;
  await wrong();
  expect(told).toHaveLength(1);
});
