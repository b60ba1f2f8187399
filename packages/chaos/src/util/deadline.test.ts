import { expect, it } from 'vitest';

import { withDeadline } from './deadline.ts';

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
