import { fullSweep } from '@seaworthy/test-support';

await fullSweep(() => import('./simulation.heavy.test.ts'));
