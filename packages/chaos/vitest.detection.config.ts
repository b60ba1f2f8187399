import { fileURLToPath } from 'node:url';

import { longTimeouts, vitestConfig } from '../../.config/vitest.ts';

/**
 * These tests perform whole runs on local processes. They run one at a time, because they would disturb each other's
 * timing.
 */
export default vitestConfig({
  dir: fileURLToPath(new URL('../..', import.meta.url)),
  include: ['{packages/chaos/src,tools/detection}/**/*.detection.test.ts'],
  ...longTimeouts,
  fileParallelism: false,
});
