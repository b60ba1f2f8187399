import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./backup-file.test.ts'));
