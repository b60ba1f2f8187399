import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./specification.test.ts'));
