/**
 * Runs checks in several Node.js worker threads.
 *
 * @packageDocumentation
 */
export { checkParallel } from './check-parallel.ts';
export type { ParallelOptions } from './check-parallel.ts';
export type { ModelReference } from './import-model.ts';
