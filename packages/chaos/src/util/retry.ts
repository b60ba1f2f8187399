// The package's retry loop. `poll` repeats a check until it has an answer, and `retry` repeats an
// action until it does not throw. Neither cuts an attempt short: give it a deadline if it may hang.
import { pauseFor } from './pause-for.ts';

export interface PollOptions {
  /** The first attempt that fails after this time is the last. */
  readonly timeoutMs: number;
  /** The pause between two attempts. */
  readonly intervalMs: number;
  /** If set, the pause doubles after each attempt, up to this limit. */
  readonly maxIntervalMs?: number;
  /** No further attempt begins once this signal is aborted. The first attempt is always made. */
  readonly signal?: AbortSignal | undefined;
  /** Whether the pauses keep the process alive. Default true. */
  readonly ref?: boolean;
  /** The clock of `timeoutMs`. Default: `performance.now`. */
  readonly nowMs?: (() => number) | undefined;
}

export interface RetryOptions extends PollOptions {
  /** Whether another attempt may succeed after this error. By default, every error is retried. */
  readonly isRetryable?: (error: unknown) => boolean;
}

/** Returns the first answer of `check` other than `false` and `undefined`, or `undefined` if none came in time. */
export async function poll<Answer>(
  check: (attempt: number) => Answer | false | undefined | Promise<Answer | false | undefined>,
  options: PollOptions,
): Promise<Answer | undefined> {
  const { timeoutMs, intervalMs, maxIntervalMs = intervalMs, signal, ref = true } = options;
  const { nowMs = () => performance.now() } = options;
  const end = nowMs() + timeoutMs;
  for (let attempt = 1, pauseMs = intervalMs; ; attempt++, pauseMs = Math.min(2 * pauseMs, maxIntervalMs)) {
    const answer = await check(attempt);
    if (answer !== false && answer !== undefined) return answer;
    if (nowMs() >= end) return undefined;
    await pauseFor(pauseMs, signal, { ref });
    if (signal?.aborted === true) return undefined;
  }
}

/** Returns the result of the first attempt that succeeds, or throws the last one's error. Attempts count from 1. */
export async function retry<Result>(
  act: (attempt: number) => Result | Promise<Result>,
  options: RetryOptions,
): Promise<Result> {
  let lastError: unknown;
  const success = await poll(async (attempt) => {
    try {
      return { result: await act(attempt) };
    } catch (error) {
      if (options.isRetryable?.(error) === false) throw error;
      lastError = error;
      return undefined;
    }
  }, options);
  if (success === undefined) throw lastError;
  return success.result;
}
