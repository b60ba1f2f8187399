import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./prefix.test.ts'));
