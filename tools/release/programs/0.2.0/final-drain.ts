// A short test ends with a drain, which the runner performs without waiting 15 s for a system that has nothing left to do.
import { expectValid } from './support/system.ts';
import { createWorkload } from './support/items-workload.ts';

await expectValid({
  workload: createWorkload(),
});
