import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./rolled-back.cluster.test.ts'));
