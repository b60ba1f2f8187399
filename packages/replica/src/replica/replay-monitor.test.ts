import { Session } from 'node:inspector';

import type { Entry, StateMachine } from '@seaworthy/core';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ReplayMonitor } from './replay-monitor.ts';

const ENTRIES = [{}] as Entry[];

/** Applies an entry with a machine that catches what `work` throws. */
function applyCatching(monitor: ReplayMonitor, work: () => unknown): void {
  const apply = (): unknown[] => {
    try {
      return [work()];
    } catch {
      return [null];
    }
  };
  monitor.apply({ apply } as unknown as StateMachine<unknown>, ENTRIES);
}

function newMonitor(): ReplayMonitor {
  const monitor = new ReplayMonitor();
  onTestFinished(() => monitor.stop());
  return monitor;
}

it('applies nothing after the use of an uninitialized variable', () => {
  const monitor = newMonitor();
  expect(() => applyCatching(monitor, () => later)).toThrow("Cannot access 'later' before initialization");
  const later = vi.fn();
  expect(() => applyCatching(monitor, later)).toThrow('before initialization');
  expect(later).not.toHaveBeenCalled();
});

it('examines few of many exceptions', () => {
  const post = vi.spyOn(Session.prototype, 'post');
  onTestFinished(() => post.mockRestore());
  const monitor = newMonitor();
  for (let count = 0; count < 5_000; count++) applyCatching(monitor, () => JSON.parse('{'));
  expect(post.mock.calls.filter(([method]) => method.endsWith('.resume'))).toHaveLength(102);
  expect(monitor.failure).toBeNull();
});

it('applies where the inspector is denied', () => {
  const connect = vi.spyOn(Session.prototype, 'connect').mockImplementation(() => {
    throw new Error('Access to this API has been restricted');
  });
  onTestFinished(() => connect.mockRestore());
  const work = vi.fn();
  applyCatching(newMonitor(), work);
  expect(work).toHaveBeenCalledOnce();
});

it('passes other errors on, and restores the process whichever monitor stops first', () => {
  const emit = vi.spyOn(process, 'emit').mockReturnValue(false as never);
  onTestFinished(() => emit.mockRestore());
  const [first, second] = [newMonitor(), newMonitor()];
  for (const monitor of [first, second]) applyCatching(monitor, () => null);
  const other = new ReferenceError('bus is not defined');
  expect(process.emit('uncaughtException', other)).toBe(false);
  expect(emit).toHaveBeenCalledWith('uncaughtException', other);
  first.stop();
  const early = new ReferenceError("Cannot access 'bus' before initialization");
  expect(process.emit('uncaughtException', early)).toBe(true);
  expect([first.failure, second.failure?.code]).toEqual([null, 'apply_failed']);
  second.stop();
  expect(Reflect.get(process, 'emit')).toBe(emit);
});
