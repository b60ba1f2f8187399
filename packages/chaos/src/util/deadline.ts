import { systemClock, type Cancel, type Clock } from '@seaworthy/core';

/** After the abort, `act` has this long to settle with its own result or error. */
export const GRACE_MS = 100;
/** A timer of Node.js that is set to more fires at once. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;

/**
 * Gives `act` a signal that is aborted after `milliseconds`, or when `signal` is, and waits no
 * longer, whether `act` listens to it or not. Not made of `AbortSignal.any` and
 * `AbortSignal.timeout`: in Node 20 such a combination may be collected as garbage before it fires.
 */
export async function withDeadline<Result>(
  milliseconds: number,
  signal: AbortSignal,
  act: (signal: AbortSignal) => Promise<Result>,
  clock: Pick<Clock, 'schedule'> = systemClock,
): Promise<Result> {
  const controller = new AbortController();
  const onAbort = (): void => controller.abort(signal.reason);
  const cancel = clock.schedule(milliseconds, () =>
    controller.abort(new DOMException(`no answer within ${milliseconds} ms`, 'TimeoutError')),
  );
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  let cancelGrace: Cancel | undefined;
  const late = new Promise<never>((_, reject) => {
    const giveUp = (): void => {
      cancelGrace = clock.schedule(GRACE_MS, () => reject(controller.signal.reason as Error));
    };
    if (controller.signal.aborted) giveUp();
    else controller.signal.addEventListener('abort', giveUp, { once: true });
  });
  try {
    return await Promise.race([act(controller.signal), late]);
  } finally {
    cancel();
    cancelGrace?.();
    signal.removeEventListener('abort', onAbort);
  }
}
