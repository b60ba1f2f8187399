import { longTimeouts, vitestConfig } from '../../.config/vitest.ts';

/** The examples that test other systems; they take two minutes. */
export default vitestConfig({
  include: ['src/**/*.examples.test.ts'],
  fileParallelism: false,
  ...longTimeouts,
});
