// The backups that `--every` and `--keep` put into one directory, or under one prefix in S3.
import { backupIn, freeName, nameSameCluster } from '../../backup/backup-target.ts';
import type { BackupHeader } from '../../backup/backup-types.ts';
import { ObjectStoreError, type ObjectStore } from '../../backup/objects/object-store.ts';

const SUFFIX = '.seaworthy-backup';
/**
 * The suffix of a marker file. As long as a backup has such a marker beside it, the backup is neither deleted nor
 * counted.
 */
const MARK = '.keep';
/**
 * The name of a file that lists the backups, oldest first. It exists only as long as a wrong clock has left their names
 * in a different order.
 */
const ORDER = '.order';

const LOWER_REVISION = 'has a higher revision than the next backup, so the cluster may have lost its data';
const OTHER_CLUSTER = 'is the last backup of another cluster, or does not say which cluster it is of';
const UNREADABLE = 'cannot be read as a backup';

/** The name for a backup that begins now. */
export function nextInSeries(store: ObjectStore): Promise<string> {
  return freeName(Date.now(), (time) => `${time}${SUFFIX}`, store.has.bind(store));
}

/**
 * Only files with a generated name belong to the series; others are neither deleted nor counted.
 */
function isInSeries(name: string): boolean {
  return name.replace(/^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ/, '/') === `/${SUFFIX}`;
}

/** The names of the backups of a series, the oldest first. */
async function seriesIn(store: ObjectStore): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const name of store.list('')) if (isInSeries(name)) names.push(name);
  const listed = (await store.read(ORDER))?.toString().split('\n') ?? [];
  // A backup that is not in the list was taken after the list was written, for example just before a crash.
  return [...new Set([...listed.filter((name) => names.includes(name)), ...names])];
}

/** Makes `file` the newest backup of its series, whatever its name says. */
export async function placeLast(store: ObjectStore, file: string): Promise<void> {
  await storeOrder(store, [...(await seriesIn(store)).filter((other) => other !== file), file]);
}

async function storeOrder(store: ObjectStore, names: readonly string[]): Promise<void> {
  if (names.join() !== names.toSorted().join())
    await store.write(ORDER, [Buffer.from(names.map((name) => `${name}\n`).join(''))]);
  else if (await store.has(ORDER)) await store.delete(ORDER);
}

/**
 * Deletes all but the newest `keep` backups. If all nodes lose their disks, they form a new, empty cluster on their own,
 * whose backups must not displace the only copy of the data. So the last backup of each other cluster is neither deleted
 * nor counted, and neither is a backup whose cluster then went back to a lower revision.
 */
export async function removeOld(
  store: ObjectStore,
  keep: number,
  onKept: (file: string, why: string) => void,
): Promise<void> {
  const counted: string[] = [];
  /** The headers that were read so far, the oldest first. */
  const later: BackupHeader[] = [];
  for (const file of (await seriesIn(store)).toReversed()) {
    const header = await backupIn(store, file).catch((error: unknown) => {
      if (error instanceof ObjectStoreError) throw error;
      return undefined;
    });
    const next = header && later.find((each) => nameSameCluster(each, header));
    if (header) later.unshift(header);
    if (await store.has(`${file}${MARK}`)) continue;
    if (header === undefined) onKept(file, UNREADABLE);
    else if (header === null || later.length === 1) counted.push(file);
    else if (!next) {
      // Say it once, rather than at every scheduled backup.
      if (later.length === 2) onKept(file, OTHER_CLUSTER);
    } else if (next.revision >= header.revision) counted.push(file);
    else {
      // The evidence disappears when the next backup is deleted, so it is recorded.
      await store.write(`${file}${MARK}`, []);
      onKept(file, LOWER_REVISION);
    }
  }
  for (const file of counted.slice(keep).reverse()) await store.delete(file);
  await storeOrder(store, await seriesIn(store));
}

/** Deletes partial files. A failed backup in a series is never resumed, because each backup gets a new name. */
export async function removeUnfinished(store: ObjectStore): Promise<void> {
  for await (const name of store.list(''))
    if (name.endsWith('.part') && isInSeries(name.slice(0, -'.part'.length))) await store.delete(name);
}
