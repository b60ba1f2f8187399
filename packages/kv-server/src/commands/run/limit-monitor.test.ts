import assert from 'node:assert/strict';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { readConfiguration } from '../../config/configuration.ts';
import { fakeMemory } from '../../testing/fake-memory.ts';
import { LimitMonitor } from './limit-monitor.ts';

const MIB = 1_048_576;

function setUp(argv: string[] = [], heapMebibytes = 256) {
  const read = readConfiguration({
    argv,
    env: {},
    hostname: 'n1',
    memoryBytes: 512 * MIB,
    readFile: () => new Uint8Array(),
  });
  assert.ok(read.ok);
  const { headroom } = fakeMemory(new VirtualClock(), { resident: 370 });
  const lines: string[] = [];
  const log = (_: object, message: string): void => void lines.push(message);
  const logger = { info: log, warn: log };
  const monitor = new LimitMonitor({ ...read, headroom, heapLimitBytes: heapMebibytes * MIB, logger });
  const memoryAt = (mebibytes: number): number => {
    monitor.see(mebibytes * MIB);
    return headroom.limitBytes / MIB;
  };
  return { headroom, lines, memoryAt };
}

it('the monitor applies a raised or lowered limit at once, and logs each change', () => {
  const { headroom, lines, memoryAt } = setUp();
  const { sample, usableBytes } = headroom;
  expect([512, 700, 700, 400].map(memoryAt)).toEqual([512, 700, 700, 400]);
  expect(lines).toEqual(['the memory limit has changed', 'the memory limit has changed']);
  expect([sample.level.isCritical, headroom.sample.level.isCritical]).toEqual([false, true]);
  expect(headroom.usableBytes).toBeLessThan(usableBytes);
});

it('the monitor ignores a changed limit if --memory-bytes is set', () => {
  const { lines, memoryAt } = setUp([`--memory-bytes=${512 * MIB}`]);
  expect([memoryAt(400), memoryAt(700), lines]).toEqual([512, 512, []]);
});

it.each([
  [128, 768],
  [512, 1_536],
  [2_048, 4_096],
])('with a heap of %i MiB, the monitor uses %i MiB of a new limit of 4 GiB', (heap, expected) => {
  const { lines, memoryAt } = setUp([], heap);
  expect(memoryAt(4_096)).toBe(expected);
  expect(lines.join().includes('until it restarts')).toBe(expected < 4_096);
});

it('the monitor warns if a fixed quota no longer fits into the memory', () => {
  const { lines, memoryAt } = setUp([`--max-store-bytes=${80 * MIB}`]);
  memoryAt(400);
  expect(lines.at(-1)).toContain('--max-store-bytes allows');
});
