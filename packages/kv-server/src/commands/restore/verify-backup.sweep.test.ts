import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./verify-backup.test.ts'));
