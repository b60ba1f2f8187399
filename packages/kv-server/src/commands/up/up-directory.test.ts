import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { protectDirectory, secretFileIn } from './up-directory.ts';

/** A directory that everyone can read, with these files and the folder `n1.old`. */
function openDirectory(...files: readonly string[]): string {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-up-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'n1.old'));
  for (const name of files) writeFileSync(join(directory, name), '');
  for (const name of ['.', 'n1.old', ...files]) chmodSync(join(directory, name), 0o755);
  return directory;
}

const modesIn = (directory: string, ...names: readonly string[]): number[] =>
  names.map((name) => statSync(join(directory, name)).mode & 0o777);

it('each local cluster gets a secret of its own, and keeps it', async () => {
  const secretOf = async (directory: string): Promise<string> => {
    await protectDirectory(directory);
    return readFileSync(secretFileIn(directory), 'utf8');
  };
  const directory = openDirectory();
  const secret = await secretOf(directory);
  expect(await secretOf(directory)).toBe(secret);
  expect(await secretOf(openDirectory())).not.toBe(secret);
});

it.skipIf(process.platform === 'win32')('`up` makes its own files private, and no others', async () => {
  const [own, shared] = [openDirectory('n1.log'), openDirectory('notes.txt')];
  await protectDirectory(own);
  await protectDirectory(shared);
  expect(modesIn(own, '.', 'n1.old', 'n1.log', 'cluster.secret')).toEqual([0o700, 0o700, 0o700, 0o600]);
  expect(modesIn(shared, '.', 'n1.old', 'notes.txt')).toEqual([0o755, 0o700, 0o755]);
});
