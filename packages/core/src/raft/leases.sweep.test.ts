import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./leases.test.ts'));
