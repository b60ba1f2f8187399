import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./damage.test.ts'));
