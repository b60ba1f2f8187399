import type { FetchJson, RequestJson } from './ports.ts';

/** Gets JSON documents over HTTP. */
export function jsonFetcher(requestJson: RequestJson): FetchJson {
  return async (url, signal) => {
    const { status, body } = await requestJson({ method: 'GET', url }, signal);
    if (status !== 200) throw new Error(`answered with status ${status}${reasonIn(body)}`);
    if (body === undefined) throw new Error('did not return JSON');
    return body;
  };
}

/** The server's error message, if the body has one. */
function reasonIn(body: unknown): string {
  const { error } = (typeof body === 'object' && body !== null ? body : {}) as { error?: unknown };
  return typeof error === 'string' ? `: ${error}` : '';
}
