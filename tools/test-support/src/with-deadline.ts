/** The deadline is meant to catch hangs, not slowness. On a very busy machine, a cluster can take a minute to start. */
const DEFAULT_TIMEOUT_MS = 120_000;

// Captured at load time, so that deadlines also expire in a test with fake timers.
const { setTimeout, clearTimeout } = globalThis;

export interface DeadlineOptions {
  /** Default: two minutes. */
  readonly timeoutMs?: number;
  /** Text for the error message, such as a server's log. Called only when the deadline has passed. */
  readonly details?: () => string;
}

/**
 * Settles as `promise` does, or rejects at the deadline.
 *
 * @param what completes the sentence "timed out waiting for …"
 */
export async function withDeadline<Value>(
  what: string,
  promise: PromiseLike<Value>,
  { timeoutMs = DEFAULT_TIMEOUT_MS, details }: DeadlineOptions = {},
): Promise<Value> {
  // Created here, so that its stack shows the caller and not the timer.
  const error = new Error(`timed out after ${timeoutMs / 1000} s waiting for ${what}`);
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<never>((_, reject) => (timer = setTimeout(() => reject(error), timeoutMs)));
  try {
    return await Promise.race([promise, deadline]);
  } catch (cause) {
    if (cause === error && details !== undefined) {
      const message = `${error.message}\n${details()}`;
      error.stack = (error.stack ?? '').replace(error.message, () => message);
      error.message = message;
    }
    throw cause;
  } finally {
    clearTimeout(timer);
  }
}
