import type { Json, WorkloadDefinition } from '@seaworthy/chaos/runner';

export function createWorkload(final: string): WorkloadDefinition {
  return {
    name: 'jobs',
    done: 'acknowledged',
    generator: ({ unique }) => ({ f: 'push', value: unique() }),
    final: { f: final },
    reads: ['read'],
    checker(operations) {
      const finished = operations.findLast((operation) => operation.final)?.result as Json[];
      return operations
        .filter(({ f, type, value }) => f === 'push' && type === 'ok' && !finished.includes(value))
        .map(({ value }) => `the job ${JSON.stringify(value)} was not done`);
    },
  };
}
