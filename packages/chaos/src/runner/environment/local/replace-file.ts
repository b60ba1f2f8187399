import { rename, writeFile } from 'node:fs/promises';

import { retry } from '../../../util/retry.ts';

const REPLACE_MS = 3000;
const RETRY_MS = 20;

/** Atomic replace: a reader never sees a partial file. */
export async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text);
  await retry(() => rename(`${path}.new`, path), {
    timeoutMs: REPLACE_MS,
    intervalMs: RETRY_MS,
    // Windows refuses to replace a file while a node reads it.
    isRetryable: () => process.platform === 'win32',
  });
}
