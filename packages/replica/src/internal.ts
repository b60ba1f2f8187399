/**
 * What `@seaworthy/kv-server` and the simulator share with this package. Not for other programs: it may change in any
 * release.
 *
 * @packageDocumentation
 */
export {};
