import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./log-memory.test.ts'));
