import { inspect } from 'node:util';

import { withDeadline, type DeadlineOptions } from './with-deadline.ts';

/**
 * A synchronous probe is polled often, because it is cheap and may look for a short-lived state. An asynchronous probe
 * is usually a request, and is polled less often.
 */
const MAX_INTERVAL_MS = { sync: 1, async: 20 };

// Captured at load time, so that polling still works in a test with fake timers.
const { setImmediate, setTimeout } = globalThis;
const now = performance.now.bind(performance);

export interface UntilOptions<Value> extends DeadlineOptions {
  /** Whether a value ends the wait. Default: any but `undefined`, `null` and `false`. */
  readonly accept?: (value: Value) => boolean;
  /** Whether an error of `probe` means "not yet", as with a server that is starting. By default it ends the wait. */
  readonly retryOnError?: boolean;
  /** The pause between probes; 0 is one turn of the event loop. By default it grows with the wait. */
  readonly intervalMs?: number;
}

/**
 * Polls `probe` until it returns an accepted value, and returns that value. At the deadline, it rejects with an error
 * that shows the last value or error, even if a probe hangs.
 *
 * @param what completes the sentence "timed out waiting for …"
 */
export function until<Value>(
  what: string,
  probe: () => Value | PromiseLike<Value>,
  options: UntilOptions<Value> & Required<Pick<UntilOptions<Value>, 'accept'>>,
): Promise<Value>;
export function until<Value>(
  what: string,
  probe: () => Value | PromiseLike<Value>,
  options?: UntilOptions<Value>,
): Promise<Exclude<Value, undefined | null | false>>;
export async function until<Value>(
  what: string,
  probe: () => Value | PromiseLike<Value>,
  options: UntilOptions<Value> = {},
): Promise<Value | undefined> {
  const { accept = isPresent, retryOnError = false, intervalMs } = options;
  const start = now();
  let describeLast = (): string => 'the first probe has not returned';
  let maxIntervalMs = MAX_INTERVAL_MS.sync;
  let isOver = false;

  const poll = async (): Promise<Value | undefined> => {
    while (!isOver) {
      try {
        const result = probe();
        const value: Value = await result;
        if (value !== result) maxIntervalMs = MAX_INTERVAL_MS.async;
        if (accept(value)) return value;
        describeLast = () => `last value: ${inspect(value, { depth: 4 })}`;
      } catch (error) {
        if (!retryOnError) throw error;
        describeLast = () => `last error: ${inspect(error)}`;
      }
      await pause(intervalMs ?? Math.min((now() - start) / 10, maxIntervalMs));
    }
    return undefined;
  };

  const details = (): string => [describeLast(), options.details?.() ?? ''].join('\n').trimEnd();
  try {
    return await withDeadline(what, poll(), { ...options, details });
  } finally {
    isOver = true;
  }
}

function isPresent(value: unknown): boolean {
  return value !== undefined && value !== null && value !== false;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => (ms < 1 ? setImmediate(resolve) : setTimeout(resolve, ms)));
}
