/**
 * A real store in memory, for the tests of an application.
 *
 * @packageDocumentation
 */
export type { TestClientOptions, TestClusterOptions } from './options.ts';
export { startTestCluster, type TestCluster } from './test-cluster.ts';
