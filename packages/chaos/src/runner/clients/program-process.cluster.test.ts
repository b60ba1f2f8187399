import { expect, it } from 'vitest';

import { ProgramProcess } from './program-process.ts';

it('ProgramProcess passes on a line of standard error in one piece, however many reads it takes', async () => {
  const lengths: number[] = [];
  const argv = [process.execPath, '-e', String.raw`process.stderr.write('€'.repeat(99_999) + '\nrest')`];
  await new ProgramProcess(argv, process.env, {
    onLine: () => undefined,
    onMistake: () => undefined,
    onStderr: (text) => lengths.push(text.length),
  }).ended;
  expect(lengths).toEqual([100_000, 4]);
});
