// Tests import this module as `fast-check`, so it must reach the library by its path. It generates the same cases in every
// run, unless FAST_CHECK_SEED sets another seed.
import { configureGlobal } from '../node_modules/fast-check/lib/fast-check.js';

configureGlobal({ seed: Number(process.env['FAST_CHECK_SEED'] ?? 1) });

export * from '../node_modules/fast-check/lib/fast-check.js';
