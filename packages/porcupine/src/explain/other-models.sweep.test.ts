import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./other-models.test.ts'));
