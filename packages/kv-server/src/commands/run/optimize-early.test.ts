import { logIndex, type NodeEvent } from '@seaworthy/core';
import { expect, it } from 'vitest';

import { optimizeEarly } from './optimize-early.ts';

function progress(index: number): NodeEvent {
  const last = logIndex(index);
  return { type: 'progress', commit: last, applied: last, last, peers: [] };
}

function flagsAfter(v8Version: string, indices: readonly number[]): string[] {
  const flags: string[] = [];
  const listener = optimizeEarly(v8Version, (flag) => void flags.push(flag));
  for (const index of indices) listener(progress(index));
  return flags;
}

it('leaves V8 alone while the server is idle, however long its log is', () => {
  expect(flagsAfter('13.6.233.17-node.66', [5_000, 5_001, 5_010])).toEqual([]);
});

it('lowers the thresholds once, when the log grows', () => {
  expect(flagsAfter('13.6.233.17-node.66', [5_000, 5_100, 5_200])).toHaveLength(2);
});

it('sets no flag that an unknown version of V8 might reject', () => {
  expect(flagsAfter('99.1.0', [0, 100])).toEqual([]);
});
