import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { devNull, tmpdir } from 'node:os';
import { finished } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';

import { afterAll, describe, expect, it, vi } from 'vitest';

import { useVirtualTime } from './use-virtual-time.test.support.ts';
import { VirtualTime } from './virtual-time.test.support.ts';

describe('virtual time', () => {
  useVirtualTime();

  it('passes without any wait in real time', async () => {
    await delay(3_600_000);
    expect([performance.now(), process.hrtime.bigint()]).toEqual([3_600_000, 3_600_000_000_000n]);
  });

  it('does not advance during a file call, or while a file stream is being flushed', async () => {
    const timer = delay(5);
    await stat(tmpdir());
    await finished(createWriteStream(devNull).end('a line'));
    expect(performance.now()).toBe(0);
    await timer;
    expect(performance.now()).toBe(5);
  });
});

describe('a spy on the virtual clock', () => {
  const real: unknown = Reflect.get(performance, 'now');
  useVirtualTime();

  afterAll(() => {
    vi.restoreAllMocks();
    expect(Reflect.get(performance, 'now')).toBe(real);
  });

  it('does not reinstall the virtual clock when a later test restores its mocks', () => {
    vi.spyOn(performance, 'now').mockRestore();
    expect(Reflect.get(performance, 'now')).not.toBe(real);
  });
});

it('VirtualTime restores the real timers, clocks and file functions', () => {
  const functions = (): unknown[] => [
    setTimeout,
    delay,
    stat,
    createWriteStream,
    Reflect.get(performance, 'now'),
  ];
  const real = functions();
  const time = new VirtualTime();
  const virtual = functions();
  time.restore();
  expect(virtual.filter((one) => real.includes(one))).toEqual([]);
  expect(functions()).toEqual(real);
});

it('VirtualTime can clear a real timer that was set before virtual time began', async () => {
  const run = vi.fn();
  const earlier = setImmediate(run);
  const time = new VirtualTime();
  clearImmediate(earlier);
  time.restore();
  await new Promise(setImmediate);
  expect(run).not.toHaveBeenCalled();
});
