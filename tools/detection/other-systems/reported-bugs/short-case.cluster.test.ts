import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const DRIVER = fileURLToPath(new URL('../../driver/main.ts', import.meta.url));

// This bug needs only concurrent clients, so a run finds it within seconds. It is taken from the set `tuning`, because
// a test that required a bug of the set `blind` would make contributors tune the runner for that set.
it('chaos:reported-bugs catches a lock server whose acquire is not atomic', async () => {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-reported-bugs-'));
  const args = ['reported-bugs', 'acquire-not-atomic', '--store', store];
  const driver = new TestProcess(process.execPath, ['--import', 'tsx', DRIVER, ...args]);
  onTestFinished(async () => {
    await driver.stop();
    await rm(store, { recursive: true, force: true });
  });
  expect(await driver.exited({ timeoutMs: 500_000 }), driver.output).toBe(0);
  expect(driver.output).toMatch(/acquire-not-atomic, seed 1: caught .*\n +lock: process \d+ acquired/);
});
