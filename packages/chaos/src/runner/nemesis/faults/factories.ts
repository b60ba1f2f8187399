/** The built-in faults that take options. The package exports them as `faults`. */
export { bitFlip } from './bit-flip.ts';
export { jitter } from './jitter.ts';
export { latency } from './latency.ts';
export { loss } from './loss.ts';
export { narrow } from './narrow.ts';
export { truncate } from './truncate.ts';
