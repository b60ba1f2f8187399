import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./crash-points.heavy.test.ts'));
