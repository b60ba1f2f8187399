import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { parsePlan } from '../../bench/plan.ts';
import { ProgressLine } from './progress-line.ts';

const PROGRESS = { phase: 'round', round: 1, seconds: 1, operations: 500, failures: 0 } as const;

function shown(isTTY: boolean): Promise<string> {
  const output = Object.assign(new PassThrough(), { isTTY });
  const line = new ProgressLine(output, parsePlan({}));
  line.show(PROGRESS);
  line.show({ ...PROGRESS, seconds: 3, operations: 2500 });
  line.clear();
  line.clear();
  return text(output.end());
}

it('a progress line replaces the previous one, and leaves nothing behind', async () => {
  expect((await shown(true)).split('\r\u001b[K')).toEqual([
    '',
    'round 1 of 3: 500 ops/s',
    'round 1 of 3: 1,000 ops/s',
    '',
  ]);
});

it('a progress line is shown only on a terminal', async () => {
  expect(await shown(false)).toBe('');
});
