// A fault and a generator with state, both of the test's own.
// Slow.
import { defineFault } from '@seaworthy/chaos/runner';

import { ask, expectValid } from './support/system.ts';
import { createWorkload } from './support/write-once-workload.ts';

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

await expectValid({
  workload: createWorkload(),
  nemesis: [flood, 'kill'],
  operationTimeoutMs: 2000,
  timeLimit: 14,
});
