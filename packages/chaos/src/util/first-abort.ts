/**
 * Returns a signal that is aborted as soon as any of `signals` is. It stops listening to them once `until` is aborted.
 */
export function firstAbort(signals: readonly (AbortSignal | undefined)[], until: AbortSignal): AbortSignal {
  const first = new AbortController();
  for (const signal of signals) {
    if (signal?.aborted === true) first.abort(signal.reason);
    signal?.addEventListener('abort', () => first.abort(signal.reason), { signal: until });
  }
  return first.signal;
}
