import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./random.test.ts'));
