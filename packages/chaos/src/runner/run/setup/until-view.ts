import { poll } from '../../../util/retry.ts';

/** A sequence acts on the first write of a leader, before many more follow. */
const POLL_MS = 5;

/** The one wait for a condition on the view of a run. False after `timeoutMs` on the clock `nowMs`, or when `signal` is aborted. */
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
