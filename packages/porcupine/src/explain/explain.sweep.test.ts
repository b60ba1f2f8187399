import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./explain.test.ts'));
