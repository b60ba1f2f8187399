import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./odd-values.test.ts'));
