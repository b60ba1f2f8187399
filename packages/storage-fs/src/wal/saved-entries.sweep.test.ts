import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./saved-entries.test.ts'));
