import { longTimeouts, vitestConfig } from '../../.config/vitest.ts';

/** Whole runs on local processes, one after another: they would hurt each other's timing. */
export default vitestConfig({
  include: ['{src,selftest}/**/*.teeth.test.ts'],
  ...longTimeouts,
  fileParallelism: false,
});
