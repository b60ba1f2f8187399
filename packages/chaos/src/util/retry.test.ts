import { expect, it } from 'vitest';

import { useVirtualTime } from './virtual-time/use-virtual-time.test.support.ts';
import { poll, retry } from './retry.ts';

useVirtualTime();

const PATIENT = { timeoutMs: 60_000, intervalMs: 1 };

function fail(attempt: number): never {
  throw new Error(`attempt ${attempt}`);
}

it('poll repeats its check until it gets an answer, even an answer of zero', async () => {
  expect(await poll((attempt) => attempt === 3 && 0, PATIENT)).toBe(0);
});

it('poll checks once even if the time is up or the signal is aborted', async () => {
  for (const options of [
    { timeoutMs: 0, intervalMs: 1 },
    { ...PATIENT, signal: AbortSignal.abort() },
  ]) {
    expect(await poll(() => true, options)).toBe(true);
    expect(await poll((attempt) => attempt > 1, options)).toBeUndefined();
  }
});

it('retry repeats an action until it succeeds, whatever the action returns', async () => {
  expect(await retry((attempt) => (attempt < 3 ? fail(attempt) : false), PATIENT)).toBe(false);
});

it('retry throws the last error when the time is up or the error is not retryable', async () => {
  await expect(retry(fail, { timeoutMs: 0, intervalMs: 1 })).rejects.toThrow('attempt 1');
  const isRetryable = (error: unknown): boolean => (error as Error).message !== 'attempt 2';
  await expect(retry(fail, { ...PATIENT, isRetryable })).rejects.toThrow('attempt 2');
});
