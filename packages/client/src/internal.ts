/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { Histogram } from './bench/histogram.ts';
export { describeBytes, inLine, printable, toJson } from './text/safe-text.ts';
export { secretIn } from './text/secret.ts';
export { EncodingError, pemIn, toUtf8 } from './text/to-utf8.ts';
export { isGarbled } from './util/byte-strings.ts';
export { unknownVariables } from './util/variables.ts';
export { nearest, suggestionFor } from './util/nearest.ts';
