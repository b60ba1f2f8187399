import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./transport-mutants.test.ts'));
