import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./crash.test.ts'));
