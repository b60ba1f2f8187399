import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./copied.cluster.test.ts'));
