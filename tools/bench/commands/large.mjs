// What a large store costs one node of Seaworthy and one of etcd, through gRPC, with values of 2 to 8 KiB.
// npx nx run tools:bench large [--mebibytes 1000] [--steps overwrite,pages,restart,join,delete] [--etcd PROGRAM]
//   [--skip-etcd] [--checkout DIRECTORY: a built checkout, in the place of this one] [--dir DIRECTORY]
import { parseArgs } from 'node:util';

import { chosen, positive } from '../flags.mjs';
import { compareSystems, SYSTEM_FLAGS } from '../large/compare.mjs';
import { DataSet } from '../large/data-set.mjs';
import { fill, STEPS } from '../large/steps.mjs';

const { values: flags } = parseArgs({
  options: {
    ...SYSTEM_FLAGS,
    mebibytes: { type: 'string', default: '1000' },
    steps: { type: 'string', multiple: true },
  },
});
const mebibytes = positive('--mebibytes', flags.mebibytes);
const steps = [fill, ...chosen('--steps', flags.steps, STEPS)];

await compareSystems(flags, async (system) => {
  const data = new DataSet(mebibytes);
  for (const step of steps) await step(system, data);
});
