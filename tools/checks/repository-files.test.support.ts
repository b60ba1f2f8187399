import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));
export const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The files of the repository, including uncommitted files but excluding build output. */
export const files = listFiles()
  .split('\0')
  .filter((file) => file !== '' && existsSync(join(root, file)));
export const pages = files.filter((file) => file.endsWith('.md'));

/** `FILE: FINDING` for everything that `find` returns, so that a failure lists all places at once. */
export function findings(among: readonly string[], find: (file: string) => readonly string[]): string[] {
  return among.flatMap((file) => find(file).map((found) => `${file}: ${found}`));
}

function listFiles(): string {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' });
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  if (existsSync(join(root, '.git'))) return git(...list);
  // A downloaded archive has no repository, and git needs one to apply `.gitignore`.
  const empty = mkdtempSync(join(tmpdir(), 'seaworthy-git-'));
  try {
    git('init', '--quiet', '--bare', empty);
    return git('--git-dir', empty, '--work-tree', root, ...list);
  } finally {
    rmSync(empty, { recursive: true });
  }
}
