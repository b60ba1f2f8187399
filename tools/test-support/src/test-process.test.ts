import { expect, it } from 'vitest';

import { TestProcess } from './test-process.ts';

const node = (script: string): TestProcess => new TestProcess(process.execPath, ['-e', script]);

it('a TestProcess collects the output and the exit code', async () => {
  const child = node('console.log("one"); console.error("two"); process.exitCode = 3');
  expect(await child.exited()).toBe(3);
  expect([child.lines, child.stderr, child.isRunning]).toEqual([['one'], 'two\n', false]);
});

it('waiting for output fails if the process exits first or cannot start', async () => {
  await expect(node('console.log(6 * 7)').printed(/ready/)).rejects.toThrow(/ended with 0 [^]*\n42/);
  await expect(new TestProcess('./no-such-program').printed(/ready/)).rejects.toThrow('ENOENT');
});

it('a TestProcess is killed if it does not exit by the deadline', async () => {
  const child = node('console.log("ready"); setInterval(() => {}, 1000)');
  await child.printed(/ready/);
  await expect(child.exited({ timeoutMs: 10 })).rejects.toThrow(/to exit\nits output:\nready/);
  expect(await child.exited()).toBeNull();
});
