import { fileURLToPath } from 'node:url';

import { longTimeouts, vitestConfig } from '../../.config/vitest.ts';

/** Whole runs on local processes, one after another: they would hurt each other's timing. */
export default vitestConfig({
  dir: fileURLToPath(new URL('../..', import.meta.url)),
  include: ['{packages/chaos/src,tools/detection}/**/*.detection.test.ts'],
  ...longTimeouts,
  fileParallelism: false,
});
