import { defineModel, ILLEGAL, kv, queue } from '@seaworthy/porcupine';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { HistoryEvent } from '../history/event.ts';
import type { Check, CheckerResult } from './checker.ts';
import { linearizable } from './linearizable.ts';

/** Feeds a check with operations that do not overlap. */
function performer(check: Check): (f: string, key: string, value: unknown, result?: unknown) => number {
  let index = 0;
  return (f, key, value, result = value) => {
    const head = { process: 0, f, key };
    check.observe({ ...head, index, time: index++, type: 'invoke', value } as HistoryEvent);
    check.observe({ ...head, index, time: index++, type: 'ok', value: result } as HistoryEvent);
    return index - 2;
  };
}

describe('linearizable', () => {
  it.each([200_000, 40])('finds and explains a stale read with a window of %i events', (windowEvents) => {
    const check = linearizable(kv, { windowEvents }).start();
    const perform = performer(check);
    for (let n = 0; n < 100; n++) perform('put', `k${n}`, n);
    const operations = [perform('put', 'k', 'old'), perform('put', 'k', 'new')];
    expect(check.isViolated?.()).toBe(false);
    operations.push(perform('get', 'k', null, 'old'));
    expect(check.isViolated?.()).toBe(true);
    for (let n = 0; n < 100; n++) perform('get', `k${n}`, null, n);
    const { verdict, violations } = check.finish() as CheckerResult;
    expect(verdict).toBe('invalid');
    expect(violations).toMatchObject([{ key: 'k', operations, minimal: true }]);
    expect(violations[0]?.sentence).not.toContain('no longer in memory');
  });

  it.each([
    [0, 'valid'],
    [null, 'invalid'],
  ])('remembers the value of a key after dropping its operations, so a read of %s is %s', (read, verdict) => {
    const check = linearizable(kv, { windowEvents: 40 }).start();
    const perform = performer(check);
    for (let n = 0; n < 400; n++) perform('put', `k${n}`, n);
    perform('get', 'k0', null, read);
    expect(check.finish()).toMatchObject({ verdict, counts: { operations: 401 } });
  });

  it('keeps reporting violations at once on a busy machine, where the check mostly waits for a processor', () => {
    let now = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 1000));
    onTestFinished(() => clock.mockRestore());
    const check = linearizable(kv).start();
    const perform = performer(check);
    for (let n = 0; n < 10; n++) perform('put', 'k', n);
    perform('get', 'k', null, 0);
    expect(check.isViolated?.()).toBe(true);
  });

  it('lists the earliest violation first', () => {
    const check = linearizable(kv).start();
    const perform = performer(check);
    for (const key of ['a', 'b']) perform('put', key, 1);
    for (const key of ['b', 'a']) perform('get', key, null);
    expect(check.finish()).toMatchObject({ violations: [{ key: 'b' }, { key: 'a' }] });
  });

  it('accepts a model without readInput and readOutput', () => {
    const maximum = defineModel({
      name: 'maximum',
      init: () => 0,
      step(state: number, { f, value }: { f: string; value: number }, output: number | undefined) {
        if (f === 'raise') return Math.max(state, value);
        return output === undefined || output === state ? state : ILLEGAL;
      },
    });
    const verdicts = [5, 3].map((read) => {
      const check = linearizable(maximum).start();
      const perform = performer(check);
      perform('raise', '', 5);
      perform('raise', '', 3);
      perform('read', '', null, read);
      return (check.finish() as CheckerResult).verdict;
    });
    expect(verdicts).toEqual(['valid', 'invalid']);
  });

  it.each([
    [10, 'valid'],
    [200, 'unknown'],
  ])('limits the memory for a history that cannot be streamed (%i elements: %s)', (count, verdict) => {
    const check = linearizable(queue, { windowEvents: 20 }).start();
    const perform = performer(check);
    perform('drain', 'q', null, []);
    for (let n = 0; n < count; n++) perform('enqueue', 'q', n);
    expect(check.finish()).toMatchObject({ verdict });
  });

  it('refuses an argument that is not a model', () => {
    expect(() => linearizable({} as never)).toThrow(/expected a model/);
  });
});

it.each([200_000, 4])(
  'a mistake in the model gives an error instead of a verdict, with a window of %i events',
  (windowEvents) => {
    const model = { name: 'forgetful', init: () => null, step: () => undefined };
    const check = linearizable<unknown, unknown, unknown>(model, { windowEvents }).start();
    const perform = performer(check);
    const message = 'the step function of model forgetful returned nothing';
    expect(() => {
      for (let n = 0; n < 10; n++) perform('put', 'k', n);
      return check.finish();
    }).toThrow(message);
    expect(() => check.finish()).toThrow(message);
  },
);
