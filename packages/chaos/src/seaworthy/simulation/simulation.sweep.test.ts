import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./simulation.test.ts'));
