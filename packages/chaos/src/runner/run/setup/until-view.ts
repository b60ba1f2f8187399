import { poll } from '../../../util/retry.ts';

/** A sequence acts on the first write of a leader, before many more follow. */
const POLL_MS = 5;

/** The one wait for a condition on the view of a run. False after `timeoutMs`, or when `signal` is aborted. */
export async function untilView(
  condition: () => boolean,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  return (await poll(condition, { timeoutMs, intervalMs: POLL_MS, signal })) === true;
}
