import { beforeEach, vi } from 'vitest';

import { poll } from '../retry.ts';
import { VirtualTime } from './virtual-time.test.support.ts';

const TIMEOUT_MS = 120_000;

/**
 * Runs each test of the file or suite in virtual time, and restores real time after it. The tests may use files, but no
 * sockets or processes, for which virtual time does not wait. They must not be concurrent.
 */
export function useVirtualTime(): void {
  beforeEach(({ onTestFinished }) => {
    const time = new VirtualTime();
    time.start();
    // These hooks run in reverse order, so the test's own cleanup can still wait for virtual timers.
    onTestFinished(() => {
      // Vitest remembers what each spy replaced, and would put the virtual clock back when a later file restores its mocks.
      vi.restoreAllMocks();
      time.restore();
    });
  });
}

/**
 * Checks `condition` once per virtual millisecond until it holds. `until` polls in real time, so any amount of virtual time
 * could pass between two of its probes.
 */
export async function untilInVirtualTime(
  what: string,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  if ((await poll(condition, { timeoutMs: TIMEOUT_MS, intervalMs: 1 })) === undefined)
    throw new Error(`timed out after ${TIMEOUT_MS / 1000} s of virtual time waiting for ${what}`);
}
