import { endOf, type Connect } from './client.ts';
import { HttpConnection } from './http-connection.ts';

export const connectGateway: Connect = async ({ port }, { user, password }) => {
  const http = new HttpConnection(port);
  const post = <Answer>(path: string, body: object) => http.call<Answer>('POST', `/v3/${path}`, body);
  const put = (key: string, value: string, lease?: string) =>
    post('kv/put', { key: btoa(key), value: btoa(value), lease });
  http.authorization = (await post<{ token: string }>('auth/authenticate', { name: user, password })).token;
  return {
    get: (key) => post('kv/range', { key: btoa(key) }),
    put,
    list: (prefix) => post('kv/range', { key: btoa(prefix), range_end: btoa(endOf(prefix)) }),
    watch: (key, onChange) =>
      http.follow(
        'POST',
        '/v3/watch',
        { create_request: { key: btoa(key) } },
        (line) => line.includes('"events"') && onChange(),
      ),
    async grant(TTL) {
      const { ID } = await post<{ ID: string }>('lease/grant', { TTL });
      return {
        put: (key, value) => put(key, value, ID),
        renew: () => post('lease/keepalive', { ID }),
        revoke: () => post('lease/revoke', { ID }),
        async lock(name) {
          const { key } = await post<{ key: string }>('lock/lock', { name: btoa(name), lease: ID });
          return () => post('lock/unlock', { key });
        },
      };
    },
    close: () => http.close(),
  };
};
