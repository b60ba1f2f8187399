import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./every-bit.heavy.test.ts'));
