/**
 * The listeners of each signal. They share one event listener, because Node warns when a signal gets an eleventh, and
 * because each added event listener makes adding the next one slower.
 */
const waiting = new WeakMap<AbortSignal, Set<() => void>>();

function notifyAll(this: AbortSignal): void {
  for (const listener of waiting.get(this) ?? []) listener();
}

/**
 * Calls `listener` when `signal` is aborted. The signal must not be aborted yet. Returns a function that removes the
 * listener.
 */
export function onAbort(signal: AbortSignal, listener: () => void): () => void {
  const listeners = waiting.get(signal) ?? new Set();
  if (listeners.size === 0) {
    waiting.set(signal, listeners);
    signal.addEventListener('abort', notifyAll, { once: true });
  }
  listeners.add(listener);
  return () => {
    if (listeners.delete(listener) && listeners.size === 0) signal.removeEventListener('abort', notifyAll);
  };
}

/** A signal that aborts when the first of its sources does, until it is unlinked from them. */
export interface LinkedSignal {
  readonly signal: AbortSignal;
  readonly unlink: () => void;
}

/**
 * Replaces `AbortSignal.any`, whose signal cannot be unlinked: while it has a listener, its sources keep it in memory.
 * That would add up, because a client's own signal is long-lived.
 */
export function linkSignals(...signals: readonly (AbortSignal | undefined)[]): LinkedSignal {
  const linked = new AbortController();
  const cancels: (() => void)[] = [];
  for (const signal of signals) {
    if (signal === undefined) continue;
    if (signal.aborted) linked.abort(signal.reason);
    else cancels.push(onAbort(signal, () => linked.abort(signal.reason)));
  }
  return { signal: linked.signal, unlink: () => cancels.forEach((cancel) => cancel()) };
}
