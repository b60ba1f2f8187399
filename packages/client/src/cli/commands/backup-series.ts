// The backups that `--every` and `--keep` put into one directory.
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, rm, unlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';

import { readBackupHeader } from '../../backup/backup-file.ts';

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

/**
 * The path for a backup that begins now. A clock that was set back repeats its times, so if a name is taken, the name
 * for the next second is tried.
 */
export function nextInSeries(directory: string): string {
  for (let ms = Date.now(); ; ms += 1_000) {
    const file = join(directory, `${new Date(ms).toISOString().slice(0, 19).replaceAll(':', '-')}Z${SUFFIX}`);
    if (!existsSync(file)) return file;
  }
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
 * Finds each backup whose successor has a lower revision, marks it to be kept, and returns those backups. If all nodes
 * lose their disks, they form a new, empty cluster on their own. The backups of that cluster would otherwise displace
 * the only copies of the data.
 */
export async function markLastOfLostClusters(directory: string): Promise<readonly string[]> {
  const marked: string[] = [];
  let previous = { file: '', revision: 0 };
  for (const file of await seriesIn(directory)) {
    const header = await readBackupHeader(file).catch(() => null);
    if (header === null) continue;
    if (header.revision < previous.revision && !isMarked(previous.file)) marked.push(previous.file);
    previous = { file, revision: header.revision };
  }
  for (const file of marked) await writeFile(`${file}${MARK}`, '', { flush: true });
  return marked;
}

export async function removeOld(directory: string, keep: number): Promise<void> {
  const files = (await seriesIn(directory)).filter((file) => !isMarked(file));
  for (const file of files.slice(0, Math.max(0, files.length - keep))) await unlink(file);
  await storeOrder(directory, await seriesIn(directory));
}

/** Deletes partial files. A failed backup in a series is never resumed, because each backup gets a new name. */
export async function removeUnfinished(directory: string): Promise<void> {
  for (const name of await readdir(directory))
    if (name.endsWith('.part') && isInSeries(name.slice(0, -'.part'.length)))
      await unlink(join(directory, name));
}
