// A short test ends with a drain, which the runner performs without waiting 15 s for a system that has nothing left to do.
import assert from 'node:assert/strict';

import { expectValid } from './support/system.ts';

await expectValid({
  workload: {
    name: 'items',
    generator: ({ unique }) => ({ f: 'push', value: unique() }),
    final: { f: 'drain' },
    checker(operations) {
      const [push, drain] = operations.slice(-2);
      assert.ok((drain.time - push.time) / 1e9 < 15, 'the runner waited before the drain');
      const drained = drain.result as number[];
      return operations
        .filter(({ f, type, value }) => f === 'push' && type === 'ok' && !drained.includes(value as number))
        .map(({ value }) => `${JSON.stringify(value)} was lost`);
    },
  },
});
