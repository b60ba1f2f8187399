import { rename, writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

const RETRIES = 100;
const RETRY_MS = 20;

/** Atomic replace: a reader never sees a partial file. */
export async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text);
  for (let retry = 0; ; retry += 1) {
    try {
      return await rename(`${path}.new`, path);
    } catch (error) {
      // Windows refuses to replace a file while a node reads it.
      if (process.platform !== 'win32' || retry === RETRIES) throw error;
      await delay(RETRY_MS);
    }
  }
}
