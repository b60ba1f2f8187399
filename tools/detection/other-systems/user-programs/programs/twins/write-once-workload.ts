import type { StatefulGenerator, WorkloadDefinition } from '@seaworthy/chaos/runner';

const generator: StatefulGenerator = {
  start() {
    let count = 0;
    return { next: () => ({ f: 'write', key: `k${++count}`, value: count }) };
  },
};

export function createWorkload(): WorkloadDefinition {
  return {
    name: 'write-once',
    done: 'acknowledged',
    generator,
    final: ({ keys }) => keys.map((key) => ({ f: 'read', key })),
    checker(operations) {
      const found = new Map(operations.filter(({ final }) => final).map(({ key, result }) => [key, result]));
      return operations
        .filter(({ f, type, key, value }) => f === 'write' && type === 'ok' && found.get(key) !== value)
        .map(({ key }) => `${key} was lost`);
    },
  };
}
