import { fileURLToPath } from 'node:url';

export const FOLDER = fileURLToPath(new URL('../../../../packages/chaos/examples/jepsen', import.meta.url));

/**
 * The anomaly that a checker must report. `unexpected` means that an element is present although its write failed.
 * `unavailable` means that the system does not recover from a fault.
 */
export type Anomaly = 'lost' | 'unexpected' | 'nonlinearizable' | 'isolation' | 'unavailable';

export interface Finding {
  /** The test file in {@link FOLDER}, without `.mjs`. */
  readonly name: string;
  readonly anomaly: Anomaly;
  /** Whether the file exports the test `safe`. */
  readonly hasTwin: boolean;
}

export const FINDINGS: readonly Finding[] = [
  { name: 'etcd', anomaly: 'nonlinearizable', hasTwin: true },
  { name: 'galera', anomaly: 'nonlinearizable', hasTwin: true },
  { name: 'mariadb', anomaly: 'isolation', hasTwin: true },
  { name: 'mongodb-rollback', anomaly: 'lost', hasTwin: true },
  { name: 'mongodb-stale-reads', anomaly: 'nonlinearizable', hasTwin: true },
  { name: 'nats', anomaly: 'lost', hasTwin: false },
  { name: 'postgres-app', anomaly: 'unexpected', hasTwin: true },
  { name: 'rabbitmq', anomaly: 'lost', hasTwin: true },
  { name: 'redis-cluster', anomaly: 'lost', hasTwin: true },
  { name: 'redis-sentinel', anomaly: 'lost', hasTwin: true },
  { name: 'zookeeper', anomaly: 'nonlinearizable', hasTwin: true },
];
