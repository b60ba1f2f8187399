import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./exactly-once.test.ts'));
