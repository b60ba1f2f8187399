import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** When the log in any of the data directories was last written, in milliseconds since 1970; null if none has a log. */
export async function lastWrittenAt(directories: readonly string[]): Promise<number | null> {
  let latest: number | null = null;
  for (const folder of directories.map((directory) => join(directory, 'wal')))
    // Ignore errors here. The inspection reports a directory that cannot be read, and a running server may delete a
    // segment meanwhile.
    for (const name of await readdir(folder).catch(() => [])) {
      const file = await stat(join(folder, name)).catch(() => null);
      if (file !== null) latest = Math.max(latest ?? 0, file.mtimeMs);
    }
  return latest;
}
