import { isSeaworthyError, type SeaworthyErrorCode } from '../errors.ts';
import { sleepUnlessAborted } from '../system/timeouts.ts';
import type { Backend } from './backend.ts';
import { backoffDelay } from '../system/backoff.ts';

const BACKOFF = { initialMs: 50, maxMs: 2_000 };
/** The codes, besides the retryable ones, that an outage, a restore or a compaction can cause. */
const TRANSIENT: ReadonlySet<SeaworthyErrorCode> = new Set([
  'lease_not_found',
  'cluster_changed',
  'compacted',
  'future_revision',
  'outcome_unknown',
  'session_expired',
]);

/** Whether a recipe can recover from `error` by starting over with a new read or a new lease. */
export function isTransient(error: unknown): boolean {
  return isSeaworthyError(error) && (error.retryable || TRANSIENT.has(error.code));
}

/**
 * Waits before retry number `retry`, counted from 0. The wait ends early if `signal` is aborted or the client is
 * closed.
 */
export function backOff(backend: Backend, retry: number, signal: AbortSignal | undefined): Promise<void> {
  const { clock, random, end } = backend;
  return sleepUnlessAborted(clock, backoffDelay(BACKOFF, retry, random), signal, end);
}
