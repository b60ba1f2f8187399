import { logIndex, term, type LogStore } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import type { StorageOptions } from '../storage.ts';
import { entry, hardState, write } from '../testing/log-model.test.support.ts';
import { load } from '../testing/opened.test.support.ts';
import { SimulatedFileSystem } from '../testing/simulated-file-system.ts';

/** A log on virtual time, whose disk takes the same time for every sync. */
class TimedLog {
  readonly clock = new VirtualClock();
  /** When each sync began. */
  readonly syncs: number[] = [];
  store!: LogStore;
  #syncMs = 0;
  #next = 1;

  static async open(syncMs: number, options: Partial<StorageOptions> = {}): Promise<TimedLog> {
    const log = new TimedLog();
    const { clock, syncs } = log;
    const before = async (operation: string, path: string): Promise<void> => {
      if (operation !== 'datasync' || !path.endsWith('.wal') || log.#syncMs === 0) return;
      syncs.push(clock.monotonicNow());
      await new Promise<void>((resolve) => clock.schedule(log.#syncMs, resolve));
    };
    const settings = { clock, segmentBytes: 1 << 20, preallocateBytes: 0, delaysCommits: true, ...options };
    log.store = (await load(new SimulatedFileSystem({ before }), settings)).logStore;
    log.#syncMs = syncMs;
    // Lets the moving average of the syncs settle.
    for (let count = 0; count < 40; count++) await log.finish(log.append());
    return log;
  }

  append(bytes = 100): Promise<void> {
    return this.store.append(write(entry(this.#next++, 1, new Uint8Array(bytes))));
  }

  async finish(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    void work.then(() => (isDone = true));
    await this.clock.advanceUntil(() => isDone, 60_000, 0.5);
  }

  /** Measures how long the sync for `call` is delayed, when eight entries shared the previous sync. */
  async waitOf(call: () => Promise<unknown>): Promise<number> {
    await this.finish(Promise.all(Array.from({ length: 8 }, () => this.append())));
    const [calledAt, count] = [this.clock.monotonicNow(), this.syncs.length];
    await this.finish(call());
    return (this.syncs[count] as number) - calledAt;
  }
}

describe('on a slow disk', () => {
  it.each([
    { delaysCommits: true, syncs: 21 },
    { delaysCommits: false, syncs: 40 },
  ])(
    'eight clients that write twenty times each need $syncs syncs if delaysCommits is $delaysCommits',
    async (expected) => {
      const log = await TimedLog.open(10, { delaysCommits: expected.delaysCommits });
      const pause = (ms: number) => new Promise<void>((resolve) => log.clock.schedule(ms, resolve));
      const client = async (_: unknown, position: number): Promise<void> => {
        for (let count = 0; count < 20; count++) await pause(position === 0 ? 1 : 2).then(() => log.append());
      };
      log.syncs.length = 0;
      await log.finish(Promise.all(Array.from({ length: 8 }, client)));
      expect(log.syncs).toHaveLength(expected.syncs);
    },
  );

  it('a lone client gets no commit delay', async () => {
    const log = await TimedLog.open(10);
    const calledAt = log.clock.monotonicNow();
    await log.finish(log.append());
    expect(log.syncs.at(-1)).toBe(calledAt);
  });

  it.each([
    { syncMs: 1.5, waitMs: 0 },
    { syncMs: 6, waitMs: 3 },
    { syncMs: 200, waitMs: 5 },
  ])('with syncs of $syncMs ms, an entry waits $waitMs ms for more entries', async ({ syncMs, waitMs }) => {
    const log = await TimedLog.open(syncMs);
    expect(await log.waitOf(() => log.append())).toBeCloseTo(waitMs, 1);
    const calledAt = log.clock.monotonicNow();
    await log.finish(log.append());
    expect(log.syncs.at(-1)).toBe(calledAt);
  });

  it.each<[string, (log: TimedLog) => Promise<unknown>]>([
    ['a vote', ({ store }) => store.append({ hardState: hardState(2, 'n2'), entries: [] })],
    ['a compaction', ({ store }) => store.compact({ index: logIndex(1), term: term(1) })],
    ['a large entry', (log) => log.append(32 * 1024)],
    ['the last expected entry', (log) => Promise.all(Array.from({ length: 7 }, () => log.append()))],
  ])('%s ends the commit delay early', async (_, call) => {
    const log = await TimedLog.open(10);
    const later = (): Promise<unknown> =>
      new Promise((resolve) => log.clock.schedule(1, () => resolve(call(log))));
    expect(await log.waitOf(() => Promise.all([log.append(), later()]))).toBe(1);
  });

  it('closing the log writes an entry whose commit is being delayed', async () => {
    const log = await TimedLog.open(10);
    expect(await log.waitOf(() => Promise.all([log.append(), log.store.close()]))).toBe(5);
  });
});
