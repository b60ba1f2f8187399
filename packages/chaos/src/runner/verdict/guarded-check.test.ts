import { describe, expect, it } from 'vitest';

import type { Check } from '../checkers/checker.ts';
import type { HistoryEvent } from '../history/event.ts';
import { GuardedCheck } from './guarded-check.ts';

async function use(
  mistake: Partial<Record<keyof Check, () => unknown>>,
  callTimeoutMs: number,
): Promise<unknown> {
  const sound = { observe: () => undefined, finish: () => ({ verdict: 'valid', violations: [] }) };
  const checker = { name: 'mine', start: () => ({ ...sound, ...mistake }) as Check };
  const check = new GuardedCheck(checker, { callTimeoutMs, timeLimitMs: 0 });
  check.observe([{} as HistoryEvent]);
  check.isViolated();
  return await check.finish();
}

function loop(): never {
  for (;;);
}

describe('GuardedCheck', () => {
  it.each([
    [{ observe: () => JSON.parse('{') as unknown }, /the checker mine: observe\(\) failed: .*JSON/],
    [{ observe: () => Promise.reject(new Error('late')) }, /must not be asynchronous/],
    [{ isViolated: () => 'yes' }, /must return true or false/],
    [{ isViolated: () => true }, /answered valid after isViolated\(\) had answered true/],
    [{ finish: () => true }, /finish\(\) returned true/],
    [{ finish: () => ({ verdict: 'valid', violations: [{ sentence: 'lost' }] }) }, /expected "invalid"/],
  ])('names the mistake of a checker: %#', async (mistake, message) => {
    await expect(use(mistake, 60_000)).rejects.toMatchObject({
      code: 'bad_test',
      message: expect.stringMatching(message) as string,
    });
  });

  it.each([{ observe: loop }, { finish: loop }, { finish: () => new Promise(() => undefined) }])(
    'times out a checker that hangs: %#',
    async (mistake) => {
      await expect(use(mistake, 30)).rejects.toMatchObject({
        code: 'bad_test',
        message: expect.stringMatching(/within 30 ms/) as string,
      });
    },
  );
});
