// The backups that `--every` and `--keep` put into one directory.
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, rm, unlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';

import { backupAt, freeName, nameSameCluster } from '../../backup/backup-target.ts';
import type { BackupHeader } from '../../backup/backup-types.ts';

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

/** The path for a backup that begins now. */
export function nextInSeries(directory: string): string {
  return freeName(Date.now(), (time) => join(directory, `${time}${SUFFIX}`));
}

/**
 * Only files with a generated name belong to the series; others are neither deleted nor counted.
 */
function isInSeries(name: string): boolean {
  return name.replace(/^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ/, '/') === `/${SUFFIX}`;
}

/** The paths of the backups of a series, the oldest first. */
async function seriesIn(directory: string): Promise<readonly string[]> {
  const names = (await readdir(directory)).filter((name) => isInSeries(name)).sort();
  const order = join(directory, ORDER);
  const listed = existsSync(order) ? (await readFile(order, 'utf8')).split('\n') : [];
  // A backup that is not in the list was taken after the list was written, for example just before a crash.
  const ordered = new Set([...listed.filter((name) => names.includes(name)), ...names]);
  return [...ordered].map((name) => join(directory, name));
}

/** Makes `file` the newest backup of its series, whatever its name says. */
export async function placeLast(directory: string, file: string): Promise<void> {
  await storeOrder(directory, [...(await seriesIn(directory)).filter((other) => other !== file), file]);
}

async function storeOrder(directory: string, files: readonly string[]): Promise<void> {
  const names = files.map((path) => basename(path));
  const order = join(directory, ORDER);
  if (names.join() === names.toSorted().join()) return await rm(order, { force: true });
  await writeFile(`${order}.new`, names.map((name) => `${name}\n`).join(''), { flush: true });
  await rename(`${order}.new`, order);
}

function isMarked(file: string): boolean {
  return existsSync(`${file}${MARK}`);
}

/**
 * Deletes all but the newest `keep` backups. If all nodes lose their disks, they form a new, empty cluster on their own,
 * whose backups must not displace the only copy of the data. So the last backup of each other cluster is neither deleted
 * nor counted, and neither is a backup whose cluster then went back to a lower revision.
 */
export async function removeOld(
  directory: string,
  keep: number,
  onKept: (file: string, why: string) => void,
): Promise<void> {
  const counted: string[] = [];
  /** The headers that were read so far, the oldest first. */
  const later: BackupHeader[] = [];
  for (const file of (await seriesIn(directory)).toReversed()) {
    const header = await backupAt(file).catch(() => undefined);
    const next = header && later.find((each) => nameSameCluster(each, header));
    if (header) later.unshift(header);
    if (isMarked(file)) continue;
    if (header === undefined) onKept(file, UNREADABLE);
    else if (header === null || later.length === 1) counted.push(file);
    else if (!next) {
      // Say it once, rather than at every scheduled backup.
      if (later.length === 2) onKept(file, OTHER_CLUSTER);
    } else if (next.revision >= header.revision) counted.push(file);
    else {
      // The evidence disappears when the next backup is deleted, so it is recorded.
      await writeFile(`${file}${MARK}`, '', { flush: true });
      onKept(file, LOWER_REVISION);
    }
  }
  for (const file of counted.slice(keep).reverse()) await unlink(file);
  await storeOrder(directory, await seriesIn(directory));
}

/** Deletes partial files. A failed backup in a series is never resumed, because each backup gets a new name. */
export async function removeUnfinished(directory: string): Promise<void> {
  for (const name of await readdir(directory))
    if (name.endsWith('.part') && isInSeries(name.slice(0, -'.part'.length)))
      await unlink(join(directory, name));
}
