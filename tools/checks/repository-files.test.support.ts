import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));
export const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The files of the repository, also those not yet committed, but nothing that is built. */
export const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\0')
  .filter((file) => file !== '' && existsSync(join(root, file)));
export const pages = files.filter((file) => file.endsWith('.md'));

/** `FILE: FINDING` for everything that `find` returns, so that a failure lists all places at once. */
export function findings(among: readonly string[], find: (file: string) => readonly string[]): string[] {
  return among.flatMap((file) => find(file).map((found) => `${file}: ${found}`));
}
