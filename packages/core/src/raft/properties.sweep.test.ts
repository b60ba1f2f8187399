import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./properties.test.ts'));
