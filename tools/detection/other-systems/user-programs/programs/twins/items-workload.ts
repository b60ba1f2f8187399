import assert from 'node:assert/strict';

import type { WorkloadDefinition } from '@seaworthy/chaos/runner';

export function createWorkload(): WorkloadDefinition {
  return {
    name: 'items',
    done: 'acknowledged',
    generator: ({ unique }) => ({ f: 'push', value: unique() }),
    final: { f: 'drain' },
    reads: [],
    checker(operations) {
      const [push, drain] = operations.slice(-2);
      assert.ok((drain.time - push.time) / 1e9 < 15, 'the runner waited before the drain');
      const drained = drain.result as number[];
      return operations
        .filter(({ f, type, value }) => f === 'push' && type === 'ok' && !drained.includes(value as number))
        .map(({ value }) => `${JSON.stringify(value)} was lost`);
    },
  };
}
