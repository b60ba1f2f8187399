import type { Clock } from '@seaworthy/core';

/** The longest delay of a Node.js timer, almost 25 days. A timer with a longer delay fires after one millisecond. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;

/** Waits at most `ms` for `work`. Returns whether it settled in time; a rejection counts as settled. */
export async function within(clock: Clock, ms: number, work: Promise<unknown>): Promise<boolean> {
  return await new Promise<boolean>((resolve) => {
    const cancel = clock.schedule(ms, () => resolve(false));
    const over = (): void => {
      cancel();
      resolve(true);
    };
    work.then(over, over);
  });
}
