import { systemRandom } from '@seaworthy/core';

import { numberOfLease } from '../../../api/etcd/lease-ids.ts';
import { keyValue } from '../../../api/etcd/messages.ts';
import { keyToString } from '../../../machine/bytes.ts';
import { INITIAL_HISTORY } from '../../../machine/entries/settings.ts';
import { KeyValueStore } from '../../../machine/keys/key-value-store.ts';
import { KEY_OVERHEAD_BYTES } from '../../../machine/keys/overhead.ts';
import { deletedAt, keyOf, MAX_VERSION, type KeyRecord } from '../../../machine/keys/record-page.ts';
import type { BoltFile } from './bolt-file.ts';
import { damaged } from './etcd-snapshot-error.ts';
import { quoted } from './findings.ts';
import { decodeRecord, isTombstone, revisionIn } from './records.ts';

/** etcd's keys and their latest changes. Revisions are in the store's numbering, one below etcd's. */
export interface EtcdKeys {
  readonly store: KeyValueStore;
  /** The keys that are too large for any server, and are therefore missing from the store. */
  readonly oversized: readonly string[];
  /**
   * The keys whose lease no longer exists in etcd. They get no lease in the store, so that a new lease with that id
   * never owns them.
   */
  readonly orphaned: readonly string[];
}

/** The maximum size of a key with its value. No read could return a larger record. */
export const MAX_RECORD_BYTES = 4_194_304;

/**
 * Reads the bucket `key`, which holds every change since the last compaction in the order of revisions. Yields after
 * each change. `leases` holds the numbers of the leases that exist.
 */
export function* readKeys(
  database: BoltFile,
  leases: ReadonlySet<number>,
): Generator<void, EtcdKeys, undefined> {
  // etcd allows histories that the store cannot represent, such as two changes of a key at one revision. In that case,
  // read again without any history.
  return (
    (yield* read(database, leases, INITIAL_HISTORY.historyBytes)) ??
    ((yield* read(database, leases, 0)) as EtcdKeys)
  );
}

/**
 * Reads the changes from newest to oldest. The newest `historyBytes` of changes become the history. Among the older
 * changes, the newest change of each key gives that key's state before the history begins. Returns null if the store
 * cannot hold that history.
 */
function* read(
  database: BoltFile,
  leases: ReadonlySet<number>,
  historyBytes: number,
): Generator<void, EtcdKeys | null, undefined> {
  const compacted = compactedRevision(database);
  const [newest] = database.descending('key');
  // A compaction may have removed the deletions that were the last changes.
  const revision = Math.max(compacted, newest === undefined ? 0 : revisionIn(newest.key) - 1);
  const store = new KeyValueStore([systemRandom.uint32(), systemRandom.uint32()], revision);
  const fits = ({ keyAndValue }: KeyRecord): boolean => keyAndValue.length <= MAX_RECORD_BYTES;
  const history: KeyRecord[] = [];
  const absent = new Set<string>();
  const oversized: string[] = [];
  const orphaned: string[] = [];
  const inHistory = new Set<string>();
  const isAdded = (key: Uint8Array): boolean => store.get(key) !== null || absent.has(keyToString(key));
  const withoutLostLease = (record: KeyRecord): KeyRecord => {
    if (record.lease === 0 || leases.has(record.lease)) return record;
    const key = keyOf(record);
    if (inHistory.has(keyToString(key)) || isAdded(key)) return record;
    orphaned.push(quoted(key));
    return { ...record, lease: 0 };
  };
  const addUnlessReplaced = (record: KeyRecord): void => {
    const key = keyOf(record);
    if (isAdded(key)) return;
    if (record.version > 0 && fits(record)) return void store.restore(record);
    absent.add(keyToString(key));
    if (record.version > 0) oversized.push(quoted(key));
  };
  let since = compacted;
  let bytesLeft = historyBytes;
  for (const change of changesIn(database, compacted)) {
    yield;
    const record = withoutLostLease(change);
    if (record.modRevision > since) {
      bytesLeft -= record.keyAndValue.length + KEY_OVERHEAD_BYTES;
      if (bytesLeft >= 0 && fits(record)) {
        history.push(record);
        inHistory.add(keyToString(keyOf(record)));
        continue;
      }
      since = record.modRevision;
      // The history must contain either all changes of a revision or none of them.
      const partial = history.splice(history.findLastIndex((later) => later.modRevision > since) + 1);
      partial.forEach(addUnlessReplaced);
    }
    addUnlessReplaced(record);
  }
  store.keepHistory(since);
  // An oversized key may have been replaced or deleted within the history. Give up the history, so that the second
  // attempt sees only the current keys.
  if (oversized.length > 0 && history.length > 0) return null;
  for (const change of history.reverse()) {
    if (!store.replay(change)) return null;
    yield;
  }
  return { store, oversized, orphaned };
}

/**
 * The compacted revision. A compaction that was only scheduled counts too, because it may already have removed changes.
 */
function compactedRevision(database: BoltFile): number {
  const revisions = ['scheduledCompactRev', 'finishedCompactRev'].map((name) => {
    const value = database.get('meta', name);
    return value === null ? 0 : revisionIn(value) - 1;
  });
  return Math.max(0, ...revisions);
}

function* changesIn(database: BoltFile, compacted: number): Generator<KeyRecord, void, undefined> {
  for (const entry of database.descending('key')) {
    const revision = revisionIn(entry.key);
    // `etcdutl snapshot restore --bump-revision` leaves an empty entry, at a revision that it marks as compacted.
    if (entry.value.length === 0 && revision - 1 <= compacted) continue;
    const what = `the change at revision ${revision}`;
    const { key, value, create_revision, mod_revision, version, lease } = decodeRecord(
      keyValue,
      entry.value,
      what,
    );
    const isValid = isTombstone(entry.key)
      ? version === 0
      : Number(mod_revision) === revision &&
        create_revision > 1 &&
        create_revision <= mod_revision &&
        version > 0 &&
        version <= MAX_VERSION;
    if (!isValid || key.length === 0) throw damaged(`${what} is not valid`);
    const content = { keyLength: key.length, keyAndValue: Buffer.concat([key, value]) };
    if (version === 0) yield { ...deletedAt(revision - 1), ...content };
    else
      yield {
        createRevision: Number(create_revision) - 1,
        modRevision: revision - 1,
        version: Number(version),
        lease: numberOfLease(lease),
        ...content,
      };
  }
}
