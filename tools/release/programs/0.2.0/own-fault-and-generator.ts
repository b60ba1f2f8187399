// A fault and a generator with state, both of the test's own.
// Slow.
import { defineFault, type StatefulGenerator } from '@seaworthy/chaos/runner';

import { ask, expectValid } from './support/system.ts';

let answers = 0;
const flood = defineFault({
  name: 'flood',
  async start({ endpoint }) {
    const reads = Array.from({ length: 50 }, () => ask(endpoint, { f: 'read' }, AbortSignal.timeout(30_000)));
    answers += (await Promise.all(reads)).length;
  },
  evidence: () => answers > 0 && `${answers} reads were answered`,
  stop: () => undefined,
});

const generator: StatefulGenerator = {
  start() {
    let count = 0;
    return { next: () => ({ f: 'write', key: `k${++count}`, value: count }) };
  },
};

await expectValid({
  workload: {
    name: 'write-once',
    generator,
    final: ({ keys }) => keys.map((key) => ({ f: 'read', key })),
    checker(operations) {
      const found = new Map(operations.filter(({ final }) => final).map(({ key, result }) => [key, result]));
      return operations
        .filter(({ f, type, key, value }) => f === 'write' && type === 'ok' && found.get(key) !== value)
        .map(({ key }) => `${key} was lost`);
    },
  },
  nemesis: [flood, 'kill'],
  operationTimeoutMs: 2000,
  timeLimit: 14,
});
