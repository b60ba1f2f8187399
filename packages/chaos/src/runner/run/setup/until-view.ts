import { poll } from '../../../util/retry.ts';

/** The interval is short so that a sequence can react to a leader's first write before many more writes follow. */
const POLL_MS = 5;

/**
 * Waits for a condition on the view of a run. All such waits use this function. Resolves to false after `timeoutMs` on
 * the clock `nowMs`, or when `signal` is aborted.
 */
export async function untilView(
  condition: () => boolean,
  timeoutMs: number,
  signal: AbortSignal,
  nowMs?: () => number,
): Promise<boolean> {
  const check = (): boolean => {
    // Reading the clock brings a stall of the runner into the view, before the condition looks at it.
    nowMs?.();
    return condition();
  };
  return (await poll(check, { timeoutMs, intervalMs: POLL_MS, signal, nowMs })) === true;
}
