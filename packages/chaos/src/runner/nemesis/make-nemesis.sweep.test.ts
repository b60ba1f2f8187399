import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./make-nemesis.test.ts'));
