import { expect, it, onTestFinished, vi } from 'vitest';

import { awaitWithin, withDeadline } from './deadline.ts';

const NEVER = new AbortController().signal;

it('withDeadline abandons a call that ignores its signal', async () => {
  const deaf = (): Promise<never> => new Promise(() => undefined);
  await expect(withDeadline(10, NEVER, deaf)).rejects.toMatchObject({ name: 'TimeoutError' });
  await expect(withDeadline(60_000, AbortSignal.abort(new Error('enough')), deaf)).rejects.toThrow('enough');
});

it('withDeadline lets a call that reacts to its signal settle with its own result', async () => {
  const act = (signal: AbortSignal): Promise<string> =>
    new Promise((resolve) => signal.addEventListener('abort', () => resolve('half of it'), { once: true }));
  expect(await withDeadline(10, NEVER, act)).toBe('half of it');
});

it('awaitWithin reports whether the timeout or the signal ended the wait', async () => {
  const endless = new Promise<never>(() => undefined);
  const onExpiry = (reason: string): string => reason;
  expect(await awaitWithin(endless, { timeoutMs: 1, onExpiry })).toBe('timeout');
  expect(await awaitWithin(endless, { signal: AbortSignal.abort(), graceMs: 1, onExpiry })).toBe('abort');
});

it('awaitWithin caps an infinite timeout, and leaves no timer behind', async () => {
  // Use spies instead of counting all timers. That count would include timers that libraries set while this worker ran
  // earlier test files.
  const [set, clear] = [vi.spyOn(globalThis, 'setTimeout'), vi.spyOn(globalThis, 'clearTimeout')];
  onTestFinished(() => void vi.restoreAllMocks());
  const waited = awaitWithin(Promise.resolve('done'), { timeoutMs: Infinity, onExpiry: () => 'late' });
  expect(set.mock.calls.map(([, delayMs]) => delayMs)).toEqual([2 ** 31 - 1]);
  expect(await waited).toBe('done');
  expect(clear).toHaveBeenCalledWith(set.mock.results[0]?.value);
});
