import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./fast.test.ts'));
