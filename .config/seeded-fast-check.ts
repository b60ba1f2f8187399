import { createRequire } from 'node:module';

import type Library from 'fast-check';

const fc = createRequire(import.meta.url)('fast-check') as typeof Library;

/**
 * Tests import this module as `fast-check`. It generates the same cases in every run, unless FAST_CHECK_SEED sets
 * another seed.
 */
fc.configureGlobal({ seed: Number(process.env['FAST_CHECK_SEED'] ?? 1) });

// eslint-disable-next-line no-restricted-exports -- as the library does
export default fc;
