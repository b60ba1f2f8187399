import { afterEach, expect, it, vi } from 'vitest';

import { until } from './until.ts';

const SOON = { timeoutMs: 20 };
const refuse = (): never => {
  throw new Error('refused');
};

afterEach(() => void vi.useRealTimers());

it('until returns the first value that is present, or that the accept option approves', async () => {
  const values = [undefined, null, false, 0, 1, 2];
  expect(await until('a number', () => values.shift())).toBe(0);
  expect(await until('two', () => values.shift(), { accept: (value) => value === 2 })).toBe(2);
});

it('until names what it waited for, the last value and the details when it times out', async () => {
  const options = { ...SOON, accept: () => false, details: () => 'the log' };
  await expect(until('a leader', () => ({ role: 'follower' }), options)).rejects.toThrow(
    "timed out after 0.02 s waiting for a leader\nlast value: { role: 'follower' }\nthe log",
  );
});

it('until rejects at the first error, unless retryOnError is set', async () => {
  await expect(until('an answer', refuse)).rejects.toThrow(/^refused$/);
  await expect(until('an answer', refuse, { ...SOON, retryOnError: true })).rejects.toThrow(
    /waiting for an answer\nlast error: Error: refused/,
  );
});

it('until times out if a probe hangs, even under fake timers', async () => {
  vi.useFakeTimers();
  await expect(until('an answer', () => new Promise(() => undefined), SOON)).rejects.toThrow(
    'the first probe has not returned',
  );
});
