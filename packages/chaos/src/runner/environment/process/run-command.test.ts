import { expect, it } from 'vitest';

import { runCommand, runCommandSync } from './run-command.ts';

const script = (code: string): string[] => [process.execPath, '-e', code];
const MISSING = ['no-such-program-anywhere'];

it('runCommand passes the input to the command and returns its output', async () => {
  const result = await runCommand(script('process.stdin.pipe(process.stdout)'), { input: 'hello' });
  expect(result).toMatchObject({ code: 0, stdout: 'hello', failure: undefined });
});

it('runCommand explains a failure with the standard error, or else with the exit code', async () => {
  const loud = await runCommand(script('console.error("no luck"); process.exitCode = 2'));
  expect(loud).toMatchObject({ code: 2, failure: 'no luck' });
  expect((await runCommand(script('process.exit(3)'))).failure).toBe('it ended with exit code 3');
});

it('runCommand and runCommandSync report a missing program without throwing', async () => {
  const expected = { code: null, stdout: '', error: { code: 'ENOENT' } };
  expect(await runCommand(MISSING)).toMatchObject(expected);
  expect(runCommandSync(MISSING)).toMatchObject(expected);
});

it('runCommand gives up on a command that does not exit in time', async () => {
  const result = await runCommand(script('setInterval(() => {}, 1000)'), { timeoutMs: 10 });
  expect(result).toMatchObject({ code: null, failure: 'it did not end within 10 ms' });
});
