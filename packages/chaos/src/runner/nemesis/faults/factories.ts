/** The built-in faults that take options. The package exports them as `faults`. */
export { bitFlip } from './disk/bit-flip.ts';
export { connectionReset } from './network/connection-reset.ts';
export { dnsFailure } from './network/dns-failure.ts';
export { jitter } from './network/jitter.ts';
export { latency } from './network/latency.ts';
export { loss } from './network/loss.ts';
export { narrow } from './network/narrow.ts';
export { partition } from './network/partition-links.ts';
export { truncate } from './disk/truncate.ts';
