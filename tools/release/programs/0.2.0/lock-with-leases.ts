// A client that remembers only the last lock it has taken, as a wrapper around a lock library does.
// Slow.
import { workloads, type Operation } from '@seaworthy/chaos/runner';

import { ask, expectValid } from './support/system.ts';

await expectValid({
  workload: workloads.lock({ leaseMs: 2000 }),
  client(node) {
    let held: Operation | undefined;
    return {
      async invoke(operation, signal) {
        if (operation.f === 'release') {
          await ask(node, { ...(held ?? operation), f: 'release' }, signal);
          held = undefined;
          return { type: 'ok' };
        }
        const isTaken = await ask(node, operation, signal);
        if (isTaken === true) held = operation;
        return { type: 'ok', value: isTaken };
      },
    };
  },
  timeLimit: 15,
});
