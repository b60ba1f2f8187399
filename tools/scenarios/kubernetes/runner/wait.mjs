import { until } from '@seaworthy/test-support';

/**
 * `until` with defaults for a Kubernetes cluster. On a busy machine, a pod can take minutes to start, and a probe may
 * fail while the cluster changes.
 */
export function waitFor(what, probe, options = {}) {
  return until(what, probe, { timeoutMs: 420_000, intervalMs: 1000, retryOnError: true, ...options });
}
