// Where the repository keeps the stored data of every release, and the public names and examples of the last one.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export type Part = 'store.json.br' | 'backups.json.br' | 'replica.json.br' | 'run.json.br';

const TESTDATA = fileURLToPath(new URL('testdata', import.meta.url));

/** The public names and the examples of the last release. Each release replaces both files. */
export const RELEASED_NAMES: string = join(TESTDATA, 'names.txt');
export const RELEASED_EXAMPLES: string = join(TESTDATA, 'manual.md');

/** The releases before 0.2.0 share a version and have only these parts. Every other release must have all parts. */
const EARLY_RELEASES: Readonly<Record<string, readonly Part[]>> = {
  '0.1.0-0fd5ceb': ['store.json.br'],
  '0.1.0-84624c2': ['store.json.br', 'backups.json.br', 'run.json.br'],
  '0.1.0-f4369ab': ['store.json.br', 'backups.json.br', 'replica.json.br', 'run.json.br'],
};

export function folderOf(release: string): string {
  return join(TESTDATA, release);
}

export function fileOf(release: string, part: Part): string {
  return join(folderOf(release), part);
}

/**
 * The releases that must have `part`. The list does not depend on which files exist, so a missing file makes its test
 * fail instead of disappear.
 */
export function releasesWith(part: Part): string[] {
  const recorded = readdirSync(TESTDATA).filter((name) => /^\d/.test(name));
  const releases = new Set([...Object.keys(EARLY_RELEASES), ...recorded]);
  return [...releases].filter((release) => EARLY_RELEASES[release]?.includes(part) ?? true);
}
