import { PRODUCT_REGRESSIONS } from './product.ts';
import type { Regression } from './regression.ts';
import { SIMULATOR_REGRESSIONS } from './simulator.ts';

export const REGRESSIONS: readonly Regression[] = [...PRODUCT_REGRESSIONS, ...SIMULATOR_REGRESSIONS];
