import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it, onTestFinished } from 'vitest';

const SHIM = fileURLToPath(new URL('disk-faults.cjs', import.meta.url));

it("the disk shim fails a node's writes while its disk is full, even if the node uses a named import", async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-disk-shim-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const program = `import('node:fs').then(({ openSync, write }) => write(openSync('data', 'w'), 'x', (error) => console.log(error?.code ?? 'written')))`;
  const env = { ...process.env, CHAOS_DISK_FILE: 'fault' };
  const run = (): string =>
    execFileSync(process.execPath, ['-r', SHIM, '-e', program], { cwd, env, encoding: 'utf8' });
  expect(run()).toBe('written\n');
  await writeFile(join(cwd, 'fault'), '{ "isFull": true }');
  expect(run()).toBe('ENOSPC\n');
});
