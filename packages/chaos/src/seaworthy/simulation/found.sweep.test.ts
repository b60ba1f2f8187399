import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./found.test.ts'));
