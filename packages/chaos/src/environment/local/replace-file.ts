import { rename, writeFile } from 'node:fs/promises';

/** Atomic replace: a reader never sees a partial file. */
export async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text);
  await rename(`${path}.new`, path);
}
