import { HttpClient } from '@seaworthy/test-support/clients';

/** One node's HTTP API as a `LoadTarget` of `@seaworthy/client/bench`. It supports only puts and linearizable gets. */
export function httpTarget({ endpoint }) {
  return {
    open: async () => {
      const client = new HttpClient(endpoint);
      return {
        start: (operation, done) => void send(client, operation).then(() => done(null), done),
        close: async () => client.close(),
      };
    },
  };
}

function send(client, { kind, key, value }) {
  const path = `/v1/kv/${Buffer.from(key).toString('hex').replace(/../g, '%$&')}`;
  if (kind === 'get') return client.get(path);
  if (kind !== 'put') throw new RangeError(`the HTTP target has no ${kind}`);
  return client.call('PUT', path, { value: Buffer.from(value).toString('base64'), encoding: 'base64' });
}
