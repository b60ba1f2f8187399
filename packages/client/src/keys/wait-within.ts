import { forCaller, type SeaworthyError } from '../errors.ts';
import { checkTimeout, type CallOptions } from '../options.ts';
import type { Cancel } from '../system/ports.ts';
import { callAborted, untilAborted } from '../system/timeouts.ts';
import { onAbort } from '../util/abort.ts';
import type { Backend } from './backend.ts';

/**
 * Waits for `promise` as a call does: until its timeout, by default the client's, or until its signal fires. The work
 * behind the promise continues.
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

/** Calls `onTimeout` after the caller's `timeoutMs`, or without one after the client's, which a slow transfer extends. */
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
