import { forCaller, type SeaworthyError } from '../errors.ts';
import { checkTimeout, type CallOptions } from '../options.ts';
import type { Cancel } from '../system/ports.ts';
import { callAborted, untilAborted } from '../system/timeouts.ts';
import { onAbort } from '../util/abort.ts';
import type { Backend } from './backend.ts';

/**
 * Waits for `promise` until the timeout expires or the signal is aborted, as any call does. The default is the client's
 * timeout. The work behind the promise is not cancelled.
 */
export async function waitWithin<Result>(
  backend: Backend,
  promise: Promise<Result>,
  { timeoutMs, signal }: CallOptions,
  tooLate: (timeoutMs: number) => SeaworthyError,
): Promise<Result> {
  const limitMs = checkTimeout(timeoutMs === undefined ? backend.timeoutMs : timeoutMs);
  if (signal?.aborted === true) throw callAborted(signal);
  const stop = new AbortController();
  const stopListening = signal && onAbort(signal, () => stop.abort(callAborted(signal)));
  const cancel = startTimeout(backend, timeoutMs, () => stop.abort(tooLate(limitMs)));
  try {
    return await untilAborted(promise, stop.signal);
  } catch (error) {
    throw forCaller(error);
  } finally {
    stopListening?.();
    cancel();
  }
}

/**
 * Calls `onTimeout` after the caller's `timeoutMs`. If the caller gave none, the client's timeout applies, and a slow
 * transfer extends it.
 */
export function startTimeout(backend: Backend, timeoutMs: number | undefined, onTimeout: () => void): Cancel {
  const periodMs = timeoutMs ?? backend.timeoutMs;
  let extensions = timeoutMs === undefined ? backend.extensions : 0;
  let cancel: Cancel | undefined;
  const wait = (): void => {
    cancel = backend.clock.schedule(periodMs, () =>
      extensions-- > 0 && backend.isTransferring() ? wait() : onTimeout(),
    );
  };
  if (periodMs !== Infinity) wait();
  return () => cancel?.();
}
