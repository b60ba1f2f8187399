import { logIndex, systemClock, term, type Clock, type LogStore } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import { ArchiveReports } from './archive-reports.ts';
import { ArchivedLog } from './archived-log.ts';

const MIB = 1_048_576;
const at = (index: number, ofTerm = 1) => ({ index: logIndex(index), term: term(ofTerm) });

function setUp(stored: number) {
  const state = {
    stored,
    hasRoom: true,
    wallMs: 5_000,
    compacted: [] as number[],
    timers: new Set<() => void>(),
  };
  const done = (): Promise<void> => Promise.resolve();
  const store = {
    append: done,
    reset: done,
    compact: ({ index }) => done().then(void state.compacted.push(index)),
  } satisfies Partial<LogStore> as unknown as LogStore;
  const clock: Clock = {
    ...systemClock,
    wallNow: () => state.wallMs,
    schedule: (_, run) => {
      state.timers.add(run);
      return () => state.timers.delete(run);
    },
  };
  const log = new ArchivedLog(store, { clock, stored: () => state.stored, hasRoom: () => state.hasRoom });
  const append = (index: number, ofTerm = 1, data = new Uint8Array(1)): void =>
    void log.append({ hardState: null, entries: [{ ...at(index, ofTerm), kind: 'command', data }] });
  return { state, log, append };
}

describe('a compaction', () => {
  it.each([Infinity, 10])('happens at once if the archives have the entries up to %d', async (stored) => {
    const { state, log } = setUp(stored);
    await log.compact(at(10));
    expect(state.compacted).toEqual([10]);
  });

  it('waits until the archive has its entries, whatever later compactions wait for', async () => {
    const { state, log } = setUp(5);
    await Promise.all([log.compact(at(10)), log.compact(at(20))]);
    expect(state.compacted).toEqual([]);
    state.stored = 15;
    log.review();
    expect([state.compacted, state.timers.size]).toEqual([[10], 1]);
  });

  it('stops waiting when its time is over, the log has grown much, or the disk fills', async () => {
    const { state, log, append } = setUp(5);
    await log.compact(at(10));
    for (const run of state.timers) run();
    await log.compact(at(20));
    const data = new Uint8Array(MIB);
    for (let count = 0; count < 255; count++) append(21 + count, 1, data);
    expect(state.compacted).toEqual([10]);
    append(276, 1, data);
    await log.compact(at(30));
    state.hasRoom = false;
    append(277);
    expect([state.compacted, state.timers.size]).toEqual([[10, 20, 30], 0]);
  });

  it('is dropped when a snapshot replaces the log', async () => {
    const { state, log } = setUp(5);
    await log.compact(at(10));
    await log.reset(at(50));
    expect([state.compacted, state.timers.size]).toEqual([[], 0]);
  });
});

it('only the times of entries that the node appended as the leader are exact, and a replaced entry loses its time', () => {
  const { state, log, append } = setUp(0);
  append(3);
  state.wallMs = 6_000;
  append(4);
  log.see({ type: 'role', role: 'leader', term: term(2), leader: null });
  state.wallMs = 7_000;
  append(4, 2);
  append(5, 2);
  state.wallMs = 8_000;
  append(6, 3);
  expect(log.times.from(1, 10, 9)).toEqual([
    [1, 5, false],
    [3, 5, false],
    [4, 7, true],
    [6, 8, false],
  ]);
  expect(log.times.from(5, 1, 9)).toEqual([[5, 7, true]]);
});

it('the lag is that of the worst archive, grows while its archiver is silent, and ends once another has replaced it', () => {
  let now = 0;
  const reports = new ArchiveReports({ monotonicNow: () => now });
  expect([reports.behindMs, reports.stored]).toEqual([undefined, Infinity]);
  reports.add({ archive: 'old', stored: 5, behindMs: 1_000 });
  now = 60_000;
  // An archiver that has just started does not know the lag.
  reports.add({ archive: 'old', stored: 5 });
  reports.add({ archive: 'new', stored: 9, behindMs: 0 });
  expect([reports.behindMs, reports.stored]).toEqual([61_000, 5]);
  now += 2 * 3_600_000;
  reports.add({ archive: 'new', stored: 9, behindMs: 500 });
  expect([reports.behindMs, reports.stored]).toEqual([500, 9]);
});
