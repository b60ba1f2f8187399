import type { FileHandle } from 'node:fs/promises';

import { logIndex, nodeId, systemClock, systemRandom, term } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { runInSlices } from '@seaworthy/replica/internal';
import type { Storage } from '@seaworthy/storage-fs';

import { Access } from '../../../machine/access/access.ts';
import { SUCCESSION_LEVEL } from '../../../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../../../machine/entries/settings.ts';
import type { KeyValueStore } from '../../../machine/keys/key-value-store.ts';
import { writeSnapshot, type CapturedLease } from '../../../machine/snapshot/write-snapshot.ts';
import { forceNewCluster } from '../../recover/force-new-cluster.ts';
import type { Source, SourceOptions } from '../source.ts';
import { successorOf, type FirstNode, type Successor } from '../write-successor.ts';
import type { BoltFile } from './bolt-file.ts';
import { checkKeys } from './check-keys.ts';
import { Findings } from './findings.ts';
import { openDatabase } from './open-database.ts';
import { readAccess } from './read-access.ts';
import { MAX_RECORD_BYTES, readKeys } from './read-keys.ts';
import { readLeases } from './read-leases.ts';

const MIB = 1_048_576;
/** The log position of the snapshot that a node starts from. */
const INDEX = 1;

interface EtcdState {
  readonly store: KeyValueStore;
  /** The leases, in the order of their ids. */
  readonly leases: readonly CapturedLease[];
  readonly access: Access;
}

/**
 * Reads and checks a snapshot of etcd 3.4 to 3.6. Throws an `EtcdSnapshotError` that names everything that cannot
 * be restored.
 */
export async function loadEtcdSnapshot(file: FileHandle, options: SourceOptions): Promise<Source> {
  const { keepsAccess, skip, skipsHashCheck = false, endsLeases = false } = options;
  const findings = new Findings();
  const database = await openDatabase(file, !skipsHashCheck, findings);
  const leases = readLeases(database, endsLeases, findings);
  const access = keepsAccess ? readAccess(database, findings) : new Access();
  const { store, oversized, orphaned } = await inSlices(
    readKeys(database, new Set(leases.map(({ id }) => id))),
  );
  for (const key of orphaned) findings.warn('these keys never expire, as their lease is gone', key);
  for (const key of oversized)
    findings.refuse(`keys that have more than ${MAX_RECORD_BYTES} bytes with their value`, key);
  const { leasedKeys, quotaBytes } = await inSlices(checkKeys(store, leases, findings));
  checkAlarms(database, findings);
  findings.throwIfRefused();
  const renewal = endsLeases ? 'ends after one more TTL' : 'starts with its full TTL and can be renewed';
  return {
    summary: `${store.size} keys at revision ${store.revision + 1} of ${originOf(database)}`,
    details: [
      `keys     ${store.size}, which take ${Math.ceil(quotaBytes / MIB)} MiB of the quota`,
      `history  watches can resume at revisions ${store.since + 2} to ${store.revision + 2}; others get "compacted"`,
      `leases   ${leases.length}, with ${leasedKeys} keys; each ${renewal}`,
      keepsAccess
        ? `access   ${access.users.size} users, ${access.roles.size} roles, which take ${Math.ceil(access.bytes / MIB)} MiB; authentication is ${access.isOn ? 'on' : 'off'}`
        : 'access   left out; authentication is off',
      "left out etcd's members, alarms and login tokens, and data of its v2 API",
    ],
    warnings: findings.warnings,
    // The snapshot itself has no date.
    writtenAt: (await file.stat()).mtimeMs,
    highestNumber: store.revision,
    revisionOffset: 1,
    write: (storage, node) => writeNode(storage, node, { store, leases, access }, skip),
  };
}

/**
 * Runs `work` in slices that yield to the event loop. A server may restore at its start, and reading millions of keys
 * takes longer than a liveness probe waits.
 */
async function inSlices<Value>(work: Generator<void, Value, undefined>): Promise<Value> {
  return (await runInSlices(work, systemClock, systemClock))?.value as Value;
}

function originOf(database: BoltFile): string {
  const version = /^\d+\.\d+/.exec(database.get('cluster', 'clusterVersion')?.toString('latin1') ?? '');
  return version === null ? 'etcd' : `etcd ${version[0]}`;
}

/**
 * An alarm is stored entirely in its key, which holds the member's id followed by the alarm's type. CORRUPT is type 2.
 */
function checkAlarms(database: BoltFile, findings: Findings): void {
  for (const { key } of database.descending('alarm'))
    if (key.at(-1) === 2) findings.warn('etcd had raised the alarm CORRUPT: its members hold different data');
}

/**
 * New revisions continue from a floor, a starting number that is derived from the clock, because etcd may have accepted
 * more writes after the snapshot. The same is done when a backup is restored. The history is kept, and the revisions
 * between the history and the floor form a gap. A watch that resumes within the history gets every change. A watch that
 * was ahead of the snapshot gets `compacted`.
 */
async function writeNode(
  storage: Storage,
  { name, names = [name], awaited, isUnattended }: FirstNode,
  { store, leases, access }: EtcdState,
  skip: number,
): Promise<Successor> {
  const successor = successorOf(store.revision + 1, store.revision + skip, systemClock.wallNow());
  const { floor } = successor;
  const chunks = writeSnapshot({
    revision: floor,
    floor,
    gap: { after: store.revision, before: floor },
    chosenLease: floor,
    sessionBase: floor - INDEX,
    lastIndex: INDEX,
    logTime: 0,
    level: SUCCESSION_LEVEL,
    settings: INITIAL_SETTINGS,
    keys: store.size,
    records: store.capture(),
    since: store.changesAfter,
    compacted: store.since,
    keepsOrder: true,
    marks: [],
    sessions: [],
    leases,
    access: access.revision === 0 ? null : access.capture(),
  });
  const member = nodeId(name);
  const meta = {
    index: logIndex(INDEX),
    term: term(1),
    id: 'restored',
    configuration: configuration([member]),
  };
  await storage.snapshotStore.write(meta, chunks);
  await forceNewCluster(
    storage,
    { name, member, names, awaited, isUnattended, floorFor: null, committed: null },
    systemRandom,
  );
  return successor;
}
