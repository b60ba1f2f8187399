/** A signal that is aborted with the first of `signals`. It follows them only until `until` is aborted. */
export function firstAbort(signals: readonly (AbortSignal | undefined)[], until: AbortSignal): AbortSignal {
  const first = new AbortController();
  for (const signal of signals) {
    if (signal?.aborted === true) first.abort(signal.reason);
    signal?.addEventListener('abort', () => first.abort(signal.reason), { signal: until });
  }
  return first.signal;
}
