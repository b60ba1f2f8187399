import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import { ChaosError, messageOf } from '../errors.ts';
import { examplePath } from './files.ts';
import { quoteForShell } from '../util/shell-words.ts';

const FILES = ['test.mjs', 'store.mjs'];

/** Writes a test that runs as it is, and the small store that it tests. Overwrites nothing. */
export async function initCommand(folder: string, print: (text: string) => void): Promise<void> {
  const [test = '', store = ''] = FILES.map((name) => join(folder, name));
  const taken = [test, store].find((path) => existsSync(path));
  if (taken !== undefined)
    throw new ChaosError('bad_arguments', `${taken} already exists; choose another folder`);
  try {
    await mkdir(folder, { recursive: true });
    for (const name of FILES)
      await copyFile(examplePath(`tags/${name}`), join(folder, name), constants.COPYFILE_EXCL);
  } catch (cause) {
    throw new ChaosError('bad_arguments', `cannot write to ${folder}: ${messageOf(cause)}`, { cause });
  }
  print(`Wrote the test ${test}, and ${store}, a store with a bug that the test finds. To run the test:`);
  print(`  npx seaworthy-chaos run ${quoteForShell(test)}`);
}
