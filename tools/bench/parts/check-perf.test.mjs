import { expect, it } from 'vitest';

import { readCheckPerf } from './check-perf.mjs';

it.each([
  ['PASS: Throughput is 7990 writes/s\nPASS: Slowest request took 0.250000s\n', [250, 7990, 0]],
  [
    'FAIL: too many errors\nFAIL: ERROR(etcdserver: too many requests) -> 12\n' +
      'FAIL: Throughput too low: 5100 writes/s\nSlowest request took too long: 1.500000s\n',
    [1500, 5100, 12],
  ],
])('readCheckPerf reads the figures in %j', (printed, [slowestMs, perSecond, errors]) => {
  expect(readCheckPerf(printed)).toEqual({ slowestMs, perSecond, errors });
});

it('readCheckPerf throws an error that quotes the output if the output has no result', () => {
  expect(() => readCheckPerf('Error: context deadline exceeded')).toThrow('context deadline exceeded');
});
