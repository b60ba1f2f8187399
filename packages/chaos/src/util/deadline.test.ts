import { expect, it, onTestFinished, vi } from 'vitest';

import { awaitWithin, withDeadline } from './deadline.ts';

const NEVER = new AbortController().signal;

it('abandons a call that ignores its signal', async () => {
  const deaf = (): Promise<never> => new Promise(() => undefined);
  await expect(withDeadline(10, NEVER, deaf)).rejects.toMatchObject({ name: 'TimeoutError' });
  await expect(withDeadline(60_000, AbortSignal.abort(new Error('enough')), deaf)).rejects.toThrow('enough');
});

it('lets a call that heeds its signal settle by itself', async () => {
  const act = (signal: AbortSignal): Promise<string> =>
    new Promise((resolve) => signal.addEventListener('abort', () => resolve('half of it'), { once: true }));
  expect(await withDeadline(10, NEVER, act)).toBe('half of it');
});

it('says whether the timeout or the signal ended a wait', async () => {
  const endless = new Promise<never>(() => undefined);
  const onExpiry = (reason: string): string => reason;
  expect(await awaitWithin(endless, { timeoutMs: 1, onExpiry })).toBe('timeout');
  expect(await awaitWithin(endless, { signal: AbortSignal.abort(), graceMs: 1, onExpiry })).toBe('abort');
});

it('caps an endless timeout, and leaves no timer behind', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const work = new Promise((resolve) => setTimeout(resolve, 1000, 'done'));
  const waited = awaitWithin(work, { timeoutMs: Infinity, onExpiry: () => 'late' });
  await vi.advanceTimersByTimeAsync(1000);
  expect(await waited).toBe('done');
  expect(vi.getTimerCount()).toBe(0);
});
