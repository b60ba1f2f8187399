import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { NODE_FLAGS } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const EXAMPLE = fileURLToPath(new URL('../../../../examples/own-store/test.mjs', import.meta.url));

it('the example of a custom system runs, and finds that the system loses the data of its first node', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-own-'));
  try {
    const run = promisify(execFile)(process.execPath, [...NODE_FLAGS, EXAMPLE, '10'], { cwd: folder });
    expect((await run).stdout).toMatch(/^invalid: .*\n.*index\.html\n$/);
  } finally {
    await rm(folder, { recursive: true });
  }
});
