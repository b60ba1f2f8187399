import type { Connect } from './client.ts';
import { basic, HttpConnection } from './http-connection.ts';

export const connectHttp: Connect = async ({ port }, login) => {
  const http = new HttpConnection(port, basic(login));
  return {
    get: (key) => http.call('GET', `/v1/kv/${key}`),
    put: (key, value) => http.call('PUT', `/v1/kv/${key}`, { value }),
    list: (prefix) => http.call('GET', `/v1/kv?prefix=${prefix}`),
    watch: (key, onChange) =>
      http.follow('GET', `/v1/watch?key=${key}`, undefined, (line) => line.startsWith('data:') && onChange()),
    async grant(ttlSeconds) {
      const { lease } = await http.call<{ lease: number }>('POST', '/v1/leases', {
        ttlMs: ttlSeconds * 1_000,
      });
      const put = (key: string, value: string) => http.call('PUT', `/v1/kv/${key}?lease=${lease}`, { value });
      return {
        put,
        renew: () => http.call('POST', `/v1/leases/${lease}/renew`, {}),
        revoke: () => http.call('DELETE', `/v1/leases/${lease}`),
        async lock(name) {
          await put(`${name}-${lease}`, '');
          return () => http.call('DELETE', `/v1/kv/${name}-${lease}`);
        },
      };
    },
    close: () => http.close(),
  };
};
