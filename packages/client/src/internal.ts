/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { Histogram } from './bench/histogram.ts';
export { nearest } from './util/nearest.ts';
