/**
 * Tests a state machine of your own, and its clients, on a simulated cluster with faults.
 *
 * @packageDocumentation
 */
export { ChaosError, type ChaosErrorCode } from '../errors.ts';
export type { Random } from '../util/random.ts';
export { simulate } from './machine/simulate.ts';
export { SimulationError, type SimulationProperty } from './machine/simulation-error.ts';
export type { SimulatedClient, SimulationOptions, SimulationSummary } from './machine/types.ts';
