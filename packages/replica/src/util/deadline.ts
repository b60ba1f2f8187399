import type { Clock } from '@seaworthy/core';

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
