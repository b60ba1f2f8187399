import { beforeEach, vi } from 'vitest';

import { poll } from '../retry.ts';
import { VirtualTime } from './virtual-time.test.support.ts';

const TIMEOUT_MS = 120_000;

/**
 * Runs each test of the file or suite in virtual time, and restores real time after the test. The tests may use files.
 * They must not use sockets or processes, because virtual time does not wait for those. They must not run concurrently
 * either.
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
 * Checks `condition` once per virtual millisecond until it holds. Use this instead of `until`, which polls in real
 * time, so that any amount of virtual time could pass between two of its checks.
 */
export async function untilInVirtualTime(
  what: string,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  if ((await poll(condition, { timeoutMs: TIMEOUT_MS, intervalMs: 1 })) === undefined)
    throw new Error(`timed out after ${TIMEOUT_MS / 1000} s of virtual time waiting for ${what}`);
}
