import { until } from '@seaworthy/test-support';

/**
 * Repeats a request for as long as it is refused with 503. That lasts until there is a leader and the cluster has
 * reached its newest feature level.
 */
export function fetchWhenAvailable(url: string, init: RequestInit = {}): Promise<Response> {
  return until(`an answer other than 503 to ${init.method ?? 'GET'} ${url}`, async () => {
    const response = await fetch(url, init);
    if (response.status !== 503) return response;
    await response.body?.cancel();
    return undefined;
  });
}
