/** Who waits for each signal. They share one listener: Node warns of an eleventh, and takes longer to add each. */
const waiting = new WeakMap<AbortSignal, Set<() => void>>();

function notifyAll(this: AbortSignal): void {
  for (const listener of waiting.get(this) ?? []) listener();
}

/** Calls `listener` when a signal is aborted that is not yet. */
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

/** A signal that is aborted with the first of some others, until it is unlinked from them. */
export interface LinkedSignal {
  readonly signal: AbortSignal;
  readonly unlink: () => void;
}

/** In Node 20, `AbortSignal.any` leaves something behind in each of them for ever, and that of a client lives long. */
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
