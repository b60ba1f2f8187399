import { tmpdir } from 'node:os';

import { describe, expect, it } from 'vitest';

import { runProgram } from './run-program.ts';

describe('a program', () => {
  const run = async (
    code: string,
    quietMs: number,
    signal = new AbortController().signal,
  ): Promise<unknown> => await runProgram(['-e', code], { cwd: tmpdir(), quietMs, signal });

  it('is run to its end, and its output is kept', async () => {
    expect(await run('console.log("a"); process.exitCode = 3', 600_000)).toEqual({
      type: 'ended',
      exitCode: 3,
      outputTail: 'a\n',
    });
  });

  it('is killed if it prints nothing for too long, or if the signal is aborted', async () => {
    expect(await run('for (;;);', 100)).toMatchObject({ type: 'quiet', exitCode: null });
    await expect(run('for (;;);', 600_000, AbortSignal.timeout(100))).rejects.toThrow(/timeout/);
  });
});
