/** The built-in faults that take options. The package exports them as `faults`. */
export { bitFlip } from './bit-flip.ts';
export { connectionReset } from './connection-reset.ts';
export { dnsFailure } from './dns-failure.ts';
export { jitter } from './jitter.ts';
export { latency } from './latency.ts';
export { loss } from './loss.ts';
export { narrow } from './narrow.ts';
export { partition } from './partition-links.ts';
export { truncate } from './truncate.ts';
