import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./emptied.cluster.test.ts'));
