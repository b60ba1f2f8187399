import { longTimeouts, vitestConfig } from '../../.config/vitest.ts';

/** The examples that test etcd, NATS and PostgreSQL; they take most of a minute. */
export default vitestConfig({ include: ['src/**/*.examples.test.ts'], ...longTimeouts });
