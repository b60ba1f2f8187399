/** An HTTP request that the user sends to a node. */
export interface UserRequest {
  readonly method: string;
  readonly url: string;
  readonly body: Buffer;
}

const WRITES: readonly string[] = ['put', 'append', 'increment', 'delete'];

/** Whether a request may change a key that begins with `prefix`. In doubt, the answer is yes. */
export function mayChange({ method, url, body }: UserRequest, prefix: string): boolean {
  if (method === 'GET' || method === 'HEAD') return false;
  const [path = ''] = url.split('?');
  try {
    if (path === '/v1/txn') return planMayChange(body.toString(), prefix);
    if (path.startsWith('/v1/kv/')) return decodeURIComponent(path).startsWith(`/v1/kv/${prefix}`);
    return /^\/v1\/kv$|^\/v3\w*\/kv\/(?!range)/.test(path);
  } catch {
    return true;
  }
}

function planMayChange(json: string, prefix: string): boolean {
  const targets: unknown[] = [];
  // The reviver also visits the actions of nested plans.
  const { keyEncoding } = JSON.parse(json, (name, value: unknown) => {
    if (WRITES.includes(name)) targets.push(value);
    return value;
  }) as { readonly keyEncoding?: unknown };
  const encoding = keyEncoding === 'base64' ? 'base64' : 'utf8';
  // A target that is not a single key is a range.
  return targets.some(
    (key) => typeof key !== 'string' || Buffer.from(key, encoding).toString().startsWith(prefix),
  );
}
