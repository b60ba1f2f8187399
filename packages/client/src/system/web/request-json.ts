import { MAX_JSON_BYTES, parseJson } from '../json-body.ts';
import type { RequestJson } from '../ports.ts';
import type { Security } from '../security.ts';

/** Sends requests with `fetch`, which chooses the connection. Follows no redirects, and sends no cookies. */
export function jsonRequests({ headers }: Security): RequestJson {
  return async ({ method, url, body }, signal) => {
    // Servers treat a POST without a content type as a form, and refuse it.
    const type = method === 'POST' || body !== undefined ? { 'content-type': 'application/json' } : {};
    const response = await fetch(url, {
      method,
      headers: { ...headers, ...type, accept: 'application/json' },
      body: body === undefined ? null : JSON.stringify(body),
      credentials: 'omit',
      redirect: 'manual',
      signal,
    });
    // A browser hides a redirect behind status 0, which callers would take for a success.
    if (response.status === 0) throw new Error('answered with a redirect');
    return { status: response.status, body: parseJson(await readText(response)) };
  };
}

async function readText({ body }: Response): Promise<string> {
  const reader = (body as ReadableStream<Uint8Array> | null)?.getReader();
  if (reader === undefined) return '';
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    bytes += chunk.value.length;
    if (bytes > MAX_JSON_BYTES) {
      await reader.cancel();
      throw new Error(`answered with more than ${MAX_JSON_BYTES} bytes`);
    }
    text += decoder.decode(chunk.value, { stream: true });
  }
  return text + decoder.decode();
}
