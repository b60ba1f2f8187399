import { httpTo, type Connect, type Lease } from './client.ts';

/** The fields that are read from responses. Responses of the line protocol have the same fields. */
export interface Answer<Next> {
  readonly value?: string;
  readonly revision: number;
  readonly lease: number;
  readonly watch: number;
  readonly items: readonly unknown[];
  readonly next: Next | null;
  readonly changes?: readonly { readonly key: string; readonly value: string }[];
}

export const connectHttp: Connect = (target, login) => {
  const http = httpTo(target, login);
  const call = (method: string, path: string, body?: object) => http.call<Answer<string>>(method, path, body);
  const pathOf = (key: string): string => `/v1/kv/${encodeURIComponent(key)}`;
  const list = async (path: string): Promise<number> => {
    const { items, next } = await call('GET', path);
    return items.length + (next === null ? 0 : await list(next));
  };
  const grant = async (ttlMs: number): Promise<Lease> => {
    const { lease } = await call('POST', '/v1/leases', { ttlMs });
    const put = (key: string, value: string) => call('PUT', `${pathOf(key)}?lease=${lease}`, { value });
    const renew = () => call('POST', `/v1/leases/${lease}/renew`, {});
    return {
      put,
      renew,
      revoke: () => call('DELETE', `/v1/leases/${lease}`),
      async lock(name) {
        const key = `${name}-${lease}`;
        await put(key, '');
        const isHeld = async () => (await list(`/v1/kv?prefix=${key}`)) === 1;
        return { renew, isHeld, release: () => call('DELETE', pathOf(key)) };
      },
    };
  };
  return {
    get: async (key) => (await call('GET', pathOf(key))).value,
    put: async (key, value) => (await call('PUT', pathOf(key), { value })).revision,
    list: (prefix) => list(`/v1/kv?prefix=${prefix}`),
    watch(key, { since, onValue, onError }) {
      const onLine = (line: string): void => {
        if (!line.startsWith('data:')) return;
        const { changes = [] } = JSON.parse(line.slice('data:'.length)) as Answer<never>;
        for (const { value } of changes) onValue(value);
      };
      const path = `/v1/watch?key=${key}${since === undefined ? '' : `&since=${since}`}`;
      return http.follow('GET', path, undefined, onLine, onError);
    },
    grant,
    lock: async (name, ttlMs) => (await grant(ttlMs)).lock(name),
    deleteRange: (prefix) => call('DELETE', `/v1/kv?prefix=${prefix}`),
    compact: (revision) => call('POST', '/v1/compact', { revision }),
    close: () => http.close(),
  };
};
