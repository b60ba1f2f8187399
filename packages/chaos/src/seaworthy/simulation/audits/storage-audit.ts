import {
  logIndex,
  term,
  type Configuration,
  type Entry,
  type LogPosition,
  type SnapshotMeta,
} from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';
import { StorageError } from '@seaworthy/storage-fs';

import { auditDamage } from './damage-audit.ts';
import { expectOutcome } from './node-calls.ts';
import { assertAudit, outcomeOf } from './properties.ts';
import { streamOf } from './snapshot-check.ts';
import { readSnapshot, SEGMENT_BYTES, type Loaded, type StorageCopy } from './storage-copy.ts';

/** The chunk size of a snapshot file. An interrupted transfer keeps only whole chunks. */
const CHUNK_BYTES = 256 * 1024;
const KEPT_ENTRIES = 20;
const LARGEST_SEGMENT_BYTES = 65_536;
/** The storage checks again for free space within this time. */
const RETRY_MS = 1_100;
const FAILURES = 8;

/**
 * Tests copies of a stopped node's storage with invalid calls, resource shortages and damage of the kinds that would
 * end a node during a run.
 */
export async function auditStorage(
  copy: StorageCopy,
  configuration: Configuration,
  random: SeededRandom,
): Promise<void> {
  const meta = await copy.use((storage) => shorten(storage, configuration));
  const segments = copy.disk.files().filter((path) => path.endsWith('.wal'));
  assertAudit(
    segments.length <= KEPT_ENTRIES / 4,
    'nothing-left',
    () => `a short log has ${segments.length} segments`,
  );
  await auditWrongCalls(copy, meta);
  await copy.copy().use((storage) => auditTransfer(storage, meta, random));
  await auditShortage(copy.copy(), meta, random);
  for (let count = 0; count < FAILURES; count++) await auditFailure(copy.copy(), meta, random);
  await auditDamage(copy, random);
}

/** Shrinks the storage to a few segments and one small snapshot, so that each copy is quick to read. */
async function shorten(storage: Loaded, configuration: Configuration): Promise<SnapshotMeta> {
  const { logStore, snapshotStore } = storage;
  const [first, ...rest] = entriesAfter(storage, KEPT_ENTRIES) as [Entry, ...Entry[]];
  // This entry does not fit in any of the node's segments, so the remaining entries go into new, small segments.
  const entries = [{ ...first, data: Buffer.alloc(LARGEST_SEGMENT_BYTES) }];
  const { index, term: ofTerm } = first;
  const meta = { index, term: ofTerm, id: 'audit', configuration };
  await logStore.append({ hardState: null, entries });
  await snapshotStore.write(meta, streamOf([Buffer.alloc(300, 1)]));
  await snapshotStore.prune(1);
  await logStore.compact(meta);
  await logStore.append({ hardState: null, entries: rest });
  return meta;
}

function lastOf({ log }: Loaded): LogPosition {
  return log.entries.at(-1) ?? log.base;
}

/** Entries that continue the log. About six of them fit in one segment. */
function entriesAfter(storage: Loaded, count: number): readonly Entry[] {
  const last = lastOf(storage);
  return Array.from({ length: count }, (_, position) => ({
    index: logIndex(last.index + 1 + position),
    term: last.term,
    kind: 'command',
    data: Buffer.alloc(SEGMENT_BYTES / 8, position + 1),
  }));
}

async function auditWrongCalls(copy: StorageCopy, meta: SnapshotMeta): Promise<void> {
  const refuses = (call: () => Promise<unknown>, code = 'invalid_argument'): Promise<void> =>
    expectOutcome(String(call), call(), code, 'bad-input-refused');
  await copy.copy().use(async (storage) => {
    const { logStore: log, snapshotStore: snapshots } = storage;
    const { index } = lastOf(storage);
    for (const offset of [-1, 0.5, 301]) await refuses(() => readSnapshot(storage, meta, offset));
    for (const offset of [-1, 0.5, 1]) await refuses(() => snapshots.receive(meta, offset, streamOf([])));
    for (const keep of [-1, 0.5]) await refuses(() => snapshots.prune(keep));
    for (const change of [{ index: -1 }, { term: 0.5 }, { id: '../x' }, { id: 7 }, { configuration: null }]) {
      const wrong = { ...meta, ...change } as SnapshotMeta;
      await refuses(() => snapshots.write(wrong, streamOf([])));
      await refuses(() => snapshots.received(wrong));
      await refuses(() => snapshots.receive(wrong, 0, streamOf([])));
    }
    await refuses(() => snapshots.write(meta, streamOf(['text' as never])));
    await refuses(() => readSnapshot(storage, { ...meta, id: 'other' }), 'snapshot_not_found');
    await refuses(() => readSnapshot(storage, { ...meta, index }), 'snapshot_not_found');
    await refuses(() => log.load());
    await refuses(() => log.read(index, meta.index, 0));
    await refuses(() => log.read(index, index, -1));
    const reads = [
      log.read(meta.index, index, 0),
      log.read(index, logIndex(index + 1), 0),
      log.read(index, index, 0),
    ];
    const counts = (await Promise.all(reads)).map((entries) => entries?.length ?? 'none').join();
    assertAudit(
      counts === 'none,none,1',
      'call-kept',
      () => `reads around the ends of a log give ${counts} entries`,
    );
    await storage.close();
    await refuses(() => log.read(index, index, 0), 'closed');
    await refuses(() => log.compact(meta), 'closed');
    await refuses(() => log.load(), 'closed');
  });
  // Each of the following invalid writes makes the store fail permanently.
  const append = (storage: Loaded, ...changes: readonly object[]): Promise<void> => {
    const entries = entriesAfter(storage, changes.length).map((entry, at) => ({ ...entry, ...changes[at] }));
    return storage.logStore.append({ hardState: null, entries });
  };
  const vote = ({ logStore, log }: Loaded, change: object): Promise<void> =>
    logStore.append({ hardState: { ...log.hardState, ...change }, entries: [] });
  const writes: readonly ((storage: Loaded) => Promise<void>)[] = [
    (storage) => append(storage, { index: meta.index }),
    (storage) => append(storage, { index: lastOf(storage).index + 2 }),
    (storage) => append(storage, {}, { index: 1 }),
    (storage) => append(storage, { term: meta.term - 1 }),
    (storage) => append(storage, { term: meta.term + 1 }, {}),
    (storage) => append(storage, {}, { term: meta.term + 0.5 }),
    (storage) => append(storage, { data: 'text' }),
    (storage) => vote(storage, { term: storage.log.hardState.term - 1 }),
    (storage) => vote(storage, { term: storage.log.hardState.term + 0.5 }),
    (storage) => vote(storage, { votedFor: 'not an id' }),
    (storage) => storage.logStore.compact({ index: logIndex(lastOf(storage).index + 1), term: meta.term }),
    (storage) => storage.logStore.compact({ index: lastOf(storage).index, term: term(meta.term + 1) }),
    ...[{ index: -1 }, { index: 0.5 }, { term: -1 }, { term: 0.5 }].map(
      (change) => (storage: Loaded) => storage.logStore.reset(Object.assign({}, meta, change)),
    ),
  ];
  for (const write of writes)
    await copy.copy().use(async (storage) => {
      await expectOutcome(String(write), write(storage), 'invalid_argument', 'bad-input-refused');
      await refuses(() => storage.logStore.compact(meta));
    });
}

/** A snapshot of several chunks is received with an interruption, and read from several offsets. */
async function auditTransfer(storage: Loaded, older: SnapshotMeta, random: SeededRandom): Promise<void> {
  const { snapshotStore } = storage;
  const meta = { ...older, index: lastOf(storage).index };
  const bytes = Buffer.alloc(3 * CHUNK_BYTES + random.pick([0, 1, 999]), 'a pattern of 23 bytes. ');
  const sent = 2 * CHUNK_BYTES + random.pick([0, 5]);
  await outcomeOf(snapshotStore.receive(meta, 0, streamOf([bytes.subarray(0, sent)], new Error('cut off'))));
  const kept = [await snapshotStore.received(meta), await snapshotStore.received({ ...meta, id: 'other' })];
  assertAudit(
    kept.join() === `${2 * CHUNK_BYTES},0`,
    'snapshot-exact',
    () => `${kept.join()} of ${sent} bytes are kept`,
  );
  const resumedAt = random.pick([0, 7, CHUNK_BYTES, 2 * CHUNK_BYTES, 2 * CHUNK_BYTES]);
  await snapshotStore.receive(meta, resumedAt, streamOf([bytes.subarray(resumedAt)]));
  for (const offset of [0, CHUNK_BYTES, 2 * CHUNK_BYTES + 7, bytes.length])
    assertAudit(
      (await readSnapshot(storage, meta, offset)).equals(bytes.subarray(offset)),
      'snapshot-exact',
      () => `a snapshot that was resumed at byte ${resumedAt} is read wrongly from byte ${offset}`,
    );
}

async function auditShortage(copy: StorageCopy, meta: SnapshotMeta, random: SeededRandom): Promise<void> {
  const { disk } = copy;
  for (const warning of ['space_low', 'descriptors_low'])
    for (const passes of [true, false])
      await copy.use(async (storage) => {
        const assertLow = (expected: boolean): void =>
          assertAudit(
            storage.isSpaceLow() === expected && copy.warnings.includes(warning),
            'shortage-reported',
            () => `around ${warning}, isSpaceLow() is ${!expected}, or that warning is missing`,
          );
        if (warning === 'space_low') disk.fullAfter(random.below(100));
        else disk.fail({ operation: 'open', code: 'EMFILE', times: passes ? 5 : Infinity });
        const appending = outcomeOf(
          storage.logStore.append({ hardState: null, entries: entriesAfter(storage, KEPT_ENTRIES) }),
        );
        await copy.after(100);
        assertLow(true);
        if (warning === 'space_low') await assertPostponed(copy, storage, meta);
        if (passes) disk.fullAfter(Infinity);
        else await outcomeOf(storage.close());
        const outcome = await appending;
        assertAudit(
          (outcome === 'success') === passes,
          'shortage-reported',
          () => `a write that waits ends with ${outcome}`,
        );
        await copy.after(RETRY_MS);
        if (passes) assertLow(false);
        disk.fullAfter(Infinity);
      });
}

async function assertPostponed(
  { disk }: StorageCopy,
  { snapshotStore }: Loaded,
  meta: SnapshotMeta,
): Promise<void> {
  const error = await snapshotStore
    .write(meta, streamOf([Buffer.alloc(SEGMENT_BYTES)]))
    .catch((cause: unknown) => cause);
  assertAudit(
    error instanceof StorageError &&
      error.retryable &&
      !disk.files().some((path) => path.includes('writing')),
    'shortage-reported',
    () => `a snapshot without space leaves its file, or ends with ${String(error)}`,
  );
}

/**
 * Checks that no acknowledged entry is lost in a power failure. The power fails either at a random file system call, or
 * some time after a random call has failed with an I/O error.
 */
async function auditFailure(copy: StorageCopy, meta: SnapshotMeta, random: SeededRandom): Promise<void> {
  let acknowledged = 0;
  if (random.chance(0.5)) copy.disk.cutPowerAfter(1 + random.below(160));
  else copy.disk.fail({ code: 'EIO', skip: random.below(160) });
  await copy
    .use(async (storage) => {
      for (const entry of entriesAfter(storage, KEPT_ENTRIES / 2)) {
        await storage.logStore.append({ hardState: null, entries: [entry] });
        acknowledged = entry.index;
      }
      await storage.snapshotStore.write({ ...meta, index: lastOf(storage).index }, streamOf([]));
      await storage.logStore.compact(lastOf(storage));
    })
    .catch((error: unknown) => {
      if (!(error instanceof StorageError)) throw error;
    });
  copy.disk.crash({ random, chance: 0.5 });
  const { index } = await copy.use((storage) => Promise.resolve(lastOf(storage)));
  assertAudit(
    index >= acknowledged,
    'call-kept',
    () => `a log that failed had acknowledged ${acknowledged}, and ends at ${index}`,
  );
}
