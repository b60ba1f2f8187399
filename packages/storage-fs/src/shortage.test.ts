import { configuration } from '@seaworthy/core/internal';
import { VirtualClock } from '@seaworthy/core/testing';
import { until } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import type { StorageError } from './errors.ts';
import type { FileOperation } from './testing/fault-plan.ts';
import { entry, hardState, lastOf, position, write } from './testing/log-model.test.support.ts';
import { chunksOf, failureOf, joined, load, type Opened } from './testing/opened.test.support.ts';
import { SimulatedFileSystem } from './testing/simulated-file-system.ts';

const META = { ...position(9, 2), id: 's', configuration: configuration([]) };
const ENTRIES = 30;

/** Runs a few turns of the event loop, so that all work that needs no timer can finish. */
async function atRest(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Advances the virtual clock until `work` is done. */
async function inTime<Value>(clock: VirtualClock, work: Promise<Value>): Promise<Value> {
  let isDone = false;
  const settled = work.finally(() => (isDone = true));
  settled.catch(() => undefined);
  const step = async (): Promise<boolean> => {
    await atRest();
    if (!isDone) clock.advance(100);
    return isDone;
  };
  await until('the work to finish in virtual time', step, { intervalMs: 0 });
  return settled;
}

async function allOf<Value>(values: AsyncIterable<Value>): Promise<readonly Value[]> {
  const all: Value[] = [];
  for await (const value of values) all.push(value);
  return all;
}

/** A workload of votes, entries that span several segments, and a compaction that frees some segments. */
async function life({ logStore }: Opened): Promise<void> {
  for (let index = 1; index <= ENTRIES; index++)
    await logStore.append(write(entry(index, 1, new Uint8Array(300))));
  await logStore.append({ hardState: hardState(2, 'n2'), entries: [] });
  await logStore.compact(position(20, 1));
  await logStore.read(entry(25, 1).index, entry(28, 1).index, 1000);
  for (let more = 1; more <= ENTRIES; more++)
    await logStore.append(write(entry(ENTRIES + more, 2, new Uint8Array(300))));
}

describe.each([
  ['space on the disk', 'ENOSPC', ['write', 'rename'], 'space_low'],
  ['descriptors', 'EMFILE', ['open', 'syncDirectory'], 'descriptors_low'],
  ['descriptors on the whole machine', 'ENFILE', ['open'], 'descriptors_low'],
] as const)('a log that runs short of %s', (_, code, operations, warning) => {
  it.each(operations)(
    'waits and retries, no matter which %s call is the first to hit the shortage',
    async (operation: FileOperation) => {
      let waited = 0;
      for (let skip = 0; skip < 20; skip++) {
        const fileSystem = new SimulatedFileSystem();
        const clock = new VirtualClock();
        const storage = await load(fileSystem, { clock });
        fileSystem.fail({ operation, code, skip, times: 3, path: '/wal' });
        await inTime(clock, life(storage));
        await inTime(
          clock,
          until('enough space', () => !storage.isSpaceLow()),
        );
        expect(storage.warnings.filter((each) => each.code !== warning)).toEqual([]);
        waited += storage.warnings.length;
        fileSystem.crash();
        const { log } = await load(fileSystem);
        expect(lastOf(log).index).toBe(2 * ENTRIES);
        expect(log).toMatchObject({ hardState: hardState(2, 'n2'), base: position(20, 1) });
      }
      expect(waited).toBeGreaterThan(5);
    },
  );

  it('acknowledges no write that it could not store', async () => {
    const fileSystem = new SimulatedFileSystem();
    const clock = new VirtualClock();
    const { logStore, isSpaceLow, warnings, close } = await load(fileSystem, { clock });
    fileSystem.fail({ operation: operations[0], code, times: Infinity, path: '/wal' });
    let acknowledged = 0;
    const all = Array.from({ length: ENTRIES }, (_each, at) =>
      logStore.append(write(entry(at + 1, 1, new Uint8Array(300)))).then(
        () => void acknowledged++,
        (error: StorageError) => error.code,
      ),
    );
    await until('low space', isSpaceLow);
    for (let second = 0; second < 10; second++) {
      clock.advance(1000);
      await atRest();
    }
    expect(acknowledged).toBeLessThan(ENTRIES);
    expect(warnings.map((each) => each.code)).toEqual([warning]);
    await close();
    expect((await Promise.all(all)).at(-1)).toMatch(/disk_full|io_failed/);
    fileSystem.restart();
    expect(lastOf((await load(fileSystem)).log).index).toBeGreaterThanOrEqual(acknowledged);
  });
});

describe('snapshots and notes that run short of descriptors', () => {
  it.each(['open', 'syncDirectory'] as const)(
    'wait briefly and succeed if %s fails a few times',
    async (operation) => {
      const fileSystem = new SimulatedFileSystem();
      const clock = new VirtualClock();
      const { snapshotStore, note, warnings } = await load(fileSystem, { clock });
      fileSystem.fail({ operation, code: 'EMFILE', times: 5 });
      await inTime(clock, snapshotStore.write(META, chunksOf(Buffer.from('state'))));
      fileSystem.fail({ operation, code: 'EMFILE', times: 5 });
      await inTime(clock, note.write(Buffer.from('note')));
      fileSystem.crash();
      const again = await load(fileSystem);
      expect((await joined(again.snapshotStore.read(META))).toString()).toBe('state');
      expect(Buffer.from((await again.note.read()) ?? '').toString()).toBe('note');
      expect(warnings.map(({ code }) => code)).toEqual(['descriptors_low', 'descriptors_low']);
    },
  );

  it('fail with a retryable error if the shortage persists', async () => {
    const fileSystem = new SimulatedFileSystem();
    const clock = new VirtualClock();
    const { snapshotStore, note, scrub, isSpaceLow } = await load(fileSystem, { clock });
    await note.write(Buffer.from('old'));
    fileSystem.fail({ operation: 'open', code: 'EMFILE', times: Infinity, path: 'note' });
    fileSystem.fail({ operation: 'open', code: 'EMFILE', times: Infinity, path: 'snapshots' });
    const calls = [snapshotStore.write(META, chunksOf(Buffer.from('state'))), note.write(Buffer.from('new'))];
    for (const failure of await inTime(clock, Promise.all(calls.map(failureOf))))
      expect(failure).toMatchObject({ code: 'io_failed', retryable: true });
    expect(clock.monotonicNow()).toBeLessThan(10_000);
    expect(isSpaceLow(), 'the log lacks nothing').toBe(false);
    const damage = await inTime(clock, allOf(scrub()));
    expect(damage, 'what cannot be opened is not damaged').toEqual([]);
    fileSystem.restart();
    const again = await load(fileSystem);
    expect(Buffer.from((await again.note.read()) ?? '').toString()).toBe('old');
    expect(await again.snapshotStore.latest()).toBe(null);
  });
});
