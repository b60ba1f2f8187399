import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

const MOUNT_TABLE = '/proc/self/mounts';

/** The mount points below a folder, as relative paths. Only Linux lists them. */
export function mountPointsIn(folder: string): string[] {
  if (!existsSync(MOUNT_TABLE)) return [];
  const prefix = join(realpathSync(folder), '/');
  const points = readFileSync(MOUNT_TABLE, 'utf8')
    .split('\n')
    .map((line) => unescapeOctal(line.split(' ')[1] ?? ''))
    // The table also lists mounts that are hidden by a later mount.
    .filter((point) => point.startsWith(prefix) && existsSync(point));
  return [...new Set(points)].map((point) => point.slice(prefix.length));
}

function unescapeOctal(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)));
}
