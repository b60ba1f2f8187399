import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { ReplicaError } from '../errors.ts';
import { PendingCalls, type Call } from './pending-calls.ts';

function setUp() {
  const clock = new VirtualClock();
  const pending = new PendingCalls(clock, () => 'for the test');
  /** The time at which each call was interrupted, and the error's code. */
  const ends: [name: string, at: number, code: string][] = [];
  const start = clock.monotonicNow();
  const add = (name: string, timeoutMs: number): Call => {
    const begin = vi.fn<(call: Call) => void>();
    pending.add({ timeoutMs }, 0, begin).catch(() => undefined);
    const call = begin.mock.lastCall?.[0] as Call;
    call.onInterrupt = (error) => {
      ends.push([name, clock.monotonicNow() - start, error.code]);
      return error;
    };
    return call;
  };
  return { clock, pending, ends, add };
}

it('calls that begin together share a timer, which is cancelled when the last of them ends', () => {
  const { clock, add } = setUp();
  const cancel = vi.fn();
  const schedule = vi.spyOn(clock, 'schedule').mockReturnValue(cancel);
  const [first, second] = [add('a', 100), add('b', 100)];
  expect(schedule).toHaveBeenCalledOnce();
  first.resolve(1);
  first.resolve(1);
  expect(cancel).not.toHaveBeenCalled();
  second.reject(new Error('for the test'));
  expect(cancel).toHaveBeenCalledOnce();
});

it('each open call times out at its own deadline', () => {
  const { clock, ends, add } = setUp();
  add('ended alone', 100).resolve(1);
  add('first', 100);
  add('ended beside others', 100).resolve(1);
  add('second', 100);
  add('short', 50);
  clock.advance(10);
  add('late', 50);
  clock.advance(1_000);
  expect(ends).toEqual([
    ['short', 50, 'timeout'],
    ['late', 60, 'timeout'],
    ['first', 100, 'timeout'],
    ['second', 100, 'timeout'],
  ]);
});

it('closing ends the open calls in their order, including those without a deadline', async () => {
  const { pending, ends, add } = setUp();
  add('first', Infinity);
  add('second', 100);
  add('ended', 100).resolve(1);
  add('third', Infinity);
  const drained = pending.drain(new ReplicaError('stopped', 'for the test'), 1_000);
  pending.close(new ReplicaError('stopped', 'for the test'));
  expect(ends.map(([name]) => name)).toEqual(['first', 'second', 'third']);
  await drained;
});
