/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { isAddress } from './address.ts';
export { acceptPlainToo } from './connection/tls.ts';
