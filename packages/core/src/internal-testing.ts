/**
 * What this package shares with the simulator and the tests of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { StepModel } from './testing/step-model/index.ts';
export { decides } from './testing/step-model/step.ts';
export { settlePromises } from './testing/virtual-clock.ts';
