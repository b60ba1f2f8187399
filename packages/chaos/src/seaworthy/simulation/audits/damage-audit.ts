import { isDeepStrictEqual } from 'node:util';

import type { Entry, SnapshotMeta, StoredLog } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';
import { StorageError } from '@seaworthy/storage-fs';
import type { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';
import { SECTOR_BYTES } from '@seaworthy/storage-fs/internal';

import { reaches } from '../contracts/log-store-check.ts';
import { assertAudit } from './properties.ts';
import { readSnapshot, type Loaded, type StorageCopy } from './storage-copy.ts';

const DAMAGES = 16;
/** The maximum sizes of a file's header and of its footer. */
const EDGE_BYTES = [16, 100];

interface Damage {
  readonly what: string;
  /** Whether the damage is a single bit after the segment's header. The header fills one sector. */
  readonly isOfOneRecord: boolean;
}

interface Contents {
  readonly log: StoredLog;
  readonly meta: SnapshotMeta | null;
  readonly snapshot: Buffer | null;
}

/**
 * Damages copies of a closed storage, and checks that the damage is noticed. The run itself covers few such cases: it
 * restarts a node only a few times, and can survive only one kind of damage.
 */
export async function auditDamage(intact: StorageCopy, random: SeededRandom): Promise<void> {
  const written = await intact.use(contentsOf);
  for (let count = 0; count < DAMAGES; count++) {
    const damaged = intact.copy();
    const { what, isOfOneRecord } = await damage(damaged.disk, random);
    const found = await damaged.copy().use(contentsOf).catch(storageErrorOf);
    const isRefused = found instanceof StorageError;
    assertAudit(
      isRefused || isDeepStrictEqual(found, written),
      'damage-noticed',
      () => `nothing shows ${what}`,
    );
    if (!isRefused || !what.endsWith('.wal')) continue;
    const repaired = await damaged.use(contentsOf, true).catch(storageErrorOf);
    assertAudit(
      !(repaired instanceof StorageError) &&
        isRepairOf(written.log, repaired.log) &&
        (!isOfOneRecord || keepsRest(written.log, repaired.log)),
      'damage-noticed',
      () => `the log is not repaired as it should be after ${what}`,
    );
    const again = await damaged.use(contentsOf, true).catch(storageErrorOf);
    // Ignore the salvaged entries, which are only an optimization. Some of them are deleted with the damaged segment,
    // once a snapshot covers the intact part of that segment.
    assertAudit(
      isDeepStrictEqual(withoutSaved(again), withoutSaved(repaired)),
      'damage-noticed',
      () => `a restart changes the repair of ${what}`,
    );
    if (!(repaired instanceof StorageError) && (repaired.log.lost?.last ?? null) !== null)
      await auditRefill(damaged, written.log);
  }
}

/**
 * Checks that a repaired log reports its loss until it has regained its last entry, and stops reporting the loss after
 * that.
 */
async function auditRefill(repaired: StorageCopy, { base, entries }: StoredLog): Promise<void> {
  const refill = (part: readonly Entry[], isFirst: boolean): Promise<boolean> =>
    repaired.use(async ({ logStore, log }) => {
      if (isFirst) await logStore.reset(base);
      await logStore.append({ hardState: null, entries: part });
      return log.lost !== undefined;
    }, true);
  await refill(entries.slice(0, -1), true);
  const losses = [await refill(entries.slice(-1), false), await refill([], false)].join();
  assertAudit(
    losses === 'true,false',
    'damage-noticed',
    () => `before and after its last entry, a log reports a loss: ${losses}`,
  );
}

async function contentsOf(storage: Loaded): Promise<Contents> {
  const meta = await storage.snapshotStore.latest();
  return { log: storage.log, meta, snapshot: meta && (await readSnapshot(storage, meta)) };
}

function withoutSaved(found: Contents | StorageError): object {
  return found instanceof StorageError ? found : { ...found, log: { ...found.log, salvaged: [] } };
}

function storageErrorOf(error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  throw error;
}

/**
 * Whether the second log is a valid repair of `written`. If it has lost entries, it may have reverted to an earlier
 * version, and so may contain entries that were later replaced.
 */
function isRepairOf(
  written: StoredLog,
  { hardState, entries, base, lost, salvaged = [] }: StoredLog,
): boolean {
  const end = written.entries.at(-1) ?? written.base;
  const at = ({ index }: Entry): Entry | undefined => written.entries[index - written.base.index - 1];
  const isKnown = lost === undefined ? reaches(entries.at(-1) ?? base, end) : reaches(lost.last ?? end, end);
  return (
    isKnown &&
    hardState.term > written.hardState.term &&
    entries.every((entry) => at(entry)?.term !== entry.term || isDeepStrictEqual(entry, at(entry))) &&
    salvaged.every((entry) => entry.index <= written.base.index || isDeepStrictEqual(entry, at(entry)))
  );
}

/**
 * If all entries have the same term, a single damaged record may cost at most one entry, provided that the log's
 * beginning and end are still known.
 */
function keepsRest(written: StoredLog, { entries, lost, salvaged = [] }: StoredLog): boolean {
  if (entries.length === 0 || (lost?.last ?? null) === null) return true;
  return entries.length + salvaged.length >= written.entries.length - 1;
}

/** Damages one file, and returns a description of the damage. */
async function damage(disk: SimulatedFileSystem, random: SeededRandom): Promise<Damage> {
  const suffix = random.pick(['.wal', '.wal', '.wal', '.snap', '.snap', '/watermark']);
  const files = disk.files().filter((path) => path.endsWith(suffix));
  const path = random.pick(files);
  const bytes = disk.contents(path);
  const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
  const edge = random.below(Math.min(used, random.pick(EDGE_BYTES)));
  const at = random.pick([edge, used - 1 - edge, random.below(used), random.below(used)]);
  const kind = random.pick(['flip', 'flip', 'flip', 'zeros', 'cut', 'growth', 'swap', 'removal'] as const);
  if (kind === 'zeros') disk.put(path, bytes.fill(0, at, at + SECTOR_BYTES));
  else if (kind === 'cut') disk.put(path, bytes.subarray(0, at));
  else if (kind === 'growth') disk.put(path, Buffer.concat([bytes, Uint8Array.of(1)]));
  else if (kind === 'swap') disk.put(path, disk.contents(random.pick(files)));
  // Never remove a snapshot: only the node could notice that it is missing, and the storage alone cannot.
  else if (kind === 'removal' && suffix !== '.snap') await disk.remove(path);
  else disk.flipBit(path, at, random.below(8));
  return {
    what: `damage (${kind}) at byte ${at} of ${path}`,
    isOfOneRecord: kind === 'flip' && at >= SECTOR_BYTES,
  };
}
