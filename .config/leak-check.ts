import { afterAll, vi } from 'vitest';

import { activeResources, untilReleased } from '../tools/test-support/src/active-resources.ts';

/**
 * The resources that earlier test files in this worker have leaked. Those files have already failed because of them.
 */
const REPORTED = Symbol.for('seaworthy.reportedLeaks');
const worker = globalThis as { [REPORTED]?: string[] };

// A worker runs many files, so what one file leaves running could make a later one fail. This hook is registered first, and
// therefore runs after the file's own hooks.
afterAll(async () => {
  vi.restoreAllMocks().unstubAllGlobals().unstubAllEnvs().useRealTimers();
  try {
    await untilReleased(worker[REPORTED] ?? []);
  } finally {
    worker[REPORTED] = activeResources();
  }
});
