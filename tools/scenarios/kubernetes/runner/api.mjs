// Kubernetes' API, without the cost of starting kubectl for each poll.
const SERVER = 'https://10.244.0.1:6443';
const HEADERS = { authorization: 'Bearer admin', 'content-type': 'application/json' };

async function request(method, path, { body, signal }) {
  const response = await fetch(SERVER + path, {
    method,
    headers: HEADERS,
    body: JSON.stringify(body),
    signal,
  });
  if (response.ok) return response;
  const { status } = response;
  throw Object.assign(new Error(`${method} ${path}: ${status} ${await response.text()}`), { status });
}

/** Resolves to the JSON of the response; rejects unless its status is 2xx. */
export async function api(method, path, body) {
  const response = await request(method, path, { body, signal: AbortSignal.timeout(30_000) });
  return await response.json();
}

export function ignoreNotFound(error) {
  if (error.status !== 404) throw error;
}

/** Yields the events of a watch, until the API server ends it or `signal` is aborted. */
export async function* watch(path, resourceVersion, signal) {
  const response = await request('GET', `${path}?watch=true&resourceVersion=${resourceVersion}`, { signal });
  let rest = '';
  const decoder = new TextDecoder();
  for await (const chunk of response.body) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop();
    for (const line of lines) yield JSON.parse(line);
  }
}
