import { longTimeouts, vitestConfig } from '../../.config/vitest.ts';

/** The examples that test etcd, NATS, PostgreSQL and a store of their own; they take a minute. */
export default vitestConfig({
  include: ['src/**/*.examples.test.ts'],
  fileParallelism: false,
  ...longTimeouts,
});
