import { expect, it } from 'vitest';

import type { HistoryEvent } from '../history/event.ts';
import { excerptOf } from './excerpt.ts';

/** One read a second, each taking 2 ms. */
const history = Array.from({ length: 7200 }, (_, index): HistoryEvent => {
  const isOk = index % 2 === 1;
  const time = Math.floor(index / 2) * 1e9 + (isOk ? 2e6 : 0);
  return { index, time, process: 0, type: isOk ? 'ok' : 'invoke', f: 'read', key: 'k', value: null };
});
const last = { index: 7199, time: 3599e9 + 2e6 };

it('excerptOf keeps all of a small history', () => {
  expect(excerptOf(history, { bytes: 1e6, last }, [])).toEqual({ history });
});

it('excerptOf reduces a large history to its two ends and the events around violations', () => {
  const violation = { sentence: 'wrong', operations: [1000, 2500, 4000] };
  const { history: kept, overview } = excerptOf(history, { bytes: 1e9, last }, [violation]);
  expect(kept.length).toBeLessThan(130);
  expect(kept.map(({ index }) => index)).toEqual(expect.arrayContaining([0, 990, 2500, 2501, 4010, 7199]));
  expect(overview?.completions[0]?.reduce((sum, count) => sum + count)).toBe(3600);
  expect(Math.abs((overview?.latencies[0]?.p99[100] ?? 0) / 2e6 - 1)).toBeLessThan(0.05);
});

it("the overview of a large history leaves out the runner's own reads", () => {
  const mixed = history.map((event) =>
    event.index < 200 ? { ...event, comparison: 'last' as const } : event,
  );
  const { overview } = excerptOf(mixed, { bytes: 1e9, last }, []);
  expect(overview?.completions[0]?.reduce((sum, count) => sum + count)).toBe(3500);
});

it('excerptOf keeps all transactions of a long cycle', () => {
  const operations = Array.from({ length: 50 }, (_, i) => 100 + i * 100);
  const cycle = operations.map((from, i) => ({
    from,
    to: operations[(i + 1) % 50]!,
    type: 'process' as const,
    sentence: '',
  }));
  const { history: kept } = excerptOf(history, { bytes: 1e9, last }, [{ sentence: '', operations, cycle }]);
  expect(kept.map(({ index }) => index)).toEqual(expect.arrayContaining(operations));
});
