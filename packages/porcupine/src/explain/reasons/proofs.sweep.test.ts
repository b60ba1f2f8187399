import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./proofs.test.ts'));
