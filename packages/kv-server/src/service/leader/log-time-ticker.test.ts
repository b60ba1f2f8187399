import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { LogTimeTicker } from './log-time-ticker.ts';

it.each([
  [
    'every two seconds while a lease lasts, for the next leader to go on from',
    1,
    0,
    [2_000, 4_000, 6_000, 8_000, 10_000],
  ],
  ['every ten seconds where there are users, for their tokens to begin at', 0, 1, [10_000]],
  ['never where nothing depends on it', 0, 0, []],
])('the ticker decides how often an idle leader writes the time: %s', (_when, leases, users, expected) => {
  const clock = new VirtualClock();
  const machine = {
    access: { users: { size: users } },
    leases,
    dueAt: leases > 0 ? 60_000 : Infinity,
    logTime: 0,
    settings: INITIAL_SETTINGS,
  };
  const written: number[] = [];
  new LogTimeTicker({
    clock,
    stateMachine: machine as KvStateMachine,
    now: () => clock.monotonicNow(),
    writeTime: (done) => {
      written.push((machine.logTime = clock.monotonicNow()));
      done();
    },
  }).start();
  clock.advance(11_000);
  expect(written).toEqual(expected);
});

it('the ticker writes the time of an expiry once, without waiting for an earlier time that is still in flight', () => {
  const clock = new VirtualClock();
  const machine = { leases: 1, dueAt: 2_300, logTime: 0, settings: INITIAL_SETTINGS, store: {} };
  const now = (): number => clock.monotonicNow();
  const written: number[] = [];
  const writeTime = (): void => void written.push(now());
  new LogTimeTicker({ clock, stateMachine: machine as KvStateMachine, now, writeTime }).start();
  clock.advance(5_000);
  expect(written).toEqual([2_000, 2_300]);
});

it('the ticker adapts to a changed session TTL, unless it has been stopped', () => {
  const clock = new VirtualClock();
  const machine = { access: { users: { size: 0 } }, sessions: 1, logTime: 0, settings: INITIAL_SETTINGS };
  const stateMachine = machine as KvStateMachine;
  const now = (): number => clock.monotonicNow();
  const written: number[] = [];
  const ticker = new LogTimeTicker({ clock, stateMachine, now, writeTime: () => written.push(now()) });
  const applyTtl = (sessionTtlMs: number): void => {
    machine.settings = { ...INITIAL_SETTINGS, sessionTtlMs };
    stateMachine.onApplied();
  };
  ticker.start();
  applyTtl(8_000);
  clock.advance(5_000);
  ticker.stop();
  applyTtl(4_000);
  clock.advance(INITIAL_SETTINGS.sessionTtlMs);
  expect(written).toEqual([2_000, 4_000]);
});

it.each([
  [400, true],
  [1, false],
])(
  'the ticker decides whether an idle leader writes the time to expire its history: %i MiB (%s)',
  (mebibytes, expected) => {
    const clock = new VirtualClock();
    const store = { historyBytes: mebibytes * 1_048_576 };
    const machine = { access: { users: { size: 0 } }, logTime: 0, settings: INITIAL_SETTINGS, store };
    let hasWritten = false;
    new LogTimeTicker({
      clock,
      stateMachine: machine as KvStateMachine,
      now: () => clock.monotonicNow(),
      writeTime: () => (hasWritten = true),
    }).start();
    clock.advance(INITIAL_SETTINGS.sessionTtlMs);
    expect(hasWritten).toBe(expected);
  },
);

it.each([0, 1])(
  'the ticker sets a new timer only if an applied entry makes the deadline earlier (users: %i)',
  (size) => {
    const clock = new VirtualClock();
    const machine = {
      access: { users: { size } },
      leases: 0,
      dueAt: Infinity,
      logTime: 0,
      settings: INITIAL_SETTINGS,
    };
    const stateMachine = machine as KvStateMachine;
    const now = (): number => clock.monotonicNow();
    const written: number[] = [];
    new LogTimeTicker({ clock, stateMachine, now, writeTime: () => written.push(now()) }).start();
    clock.advance(1_000);
    const schedule = vi.spyOn(clock, 'schedule');
    stateMachine.onApplied();
    expect(schedule).not.toHaveBeenCalled();
    Object.assign(machine, { leases: 1, dueAt: 1_300, logTime: 1_000 });
    stateMachine.onApplied();
    clock.advance(1_000);
    expect(written).toEqual([1_300]);
  },
);
