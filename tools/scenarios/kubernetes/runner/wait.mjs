import { until } from '@seaworthy/test-support';

/** `until` for a cluster: on a busy machine a pod can take minutes, and a probe may fail while things change. */
export function waitFor(what, probe, options = {}) {
  return until(what, probe, { timeoutMs: 420_000, intervalMs: 1000, retryOnError: true, ...options });
}
