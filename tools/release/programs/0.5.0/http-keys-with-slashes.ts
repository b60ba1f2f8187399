// Over HTTP, the slashes of a key need no encoding, a HEAD states the length of a raw value, and an ignored query
// parameter is named in a warning.
import assert from 'node:assert/strict';

import { startTestCluster } from '@seaworthy/kv-server/testing';

const cluster = await startTestCluster({ nodes: 1 });

function send(method: string, path: string, body: object): Promise<Response> {
  return fetch(`${cluster.endpoints[0]}/v1/kv/${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
}

// Dots are ordinary characters unless they are a whole segment.
for (const key of ['users/ann', 'users/ann/.profile', 'files/a..b/...']) {
  assert.equal((await send('PUT', key, { value: 'ahoy' })).status, 200, key);
  assert.equal((await cluster.client.get(key))?.text, 'ahoy', key);
}
assert.equal((await send('PUT', 'links/a%2F..%2Fb', { value: 'ahoy' })).status, 200);
assert.equal((await cluster.client.get('links/a/../b'))?.text, 'ahoy');

assert.equal((await send('POST', 'users/ann/append', { value: ' there' })).status, 200);
const head = await fetch(`${cluster.endpoints[0]}/v1/kv/users/ann`, {
  method: 'HEAD',
  headers: { accept: 'application/octet-stream' },
});
assert.equal(head.headers.get('content-length'), String('ahoy there'.length));

const ignored = await send('PUT', 'users/ann?ifAbsent=true', { value: 'again' });
assert.match(ignored.headers.get('seaworthy-warning') ?? '', /ifAbsent/);
assert.match(((await ignored.json()) as { warning: string }).warning, /ifAbsent/);
assert.equal((await cluster.client.get('users/ann'))?.text, 'again');

await cluster.close();
