import assert from 'node:assert/strict';

import { endOf } from '@seaworthy/test-support/clients';

import { httpTo, type Connect, type Lease } from './client.ts';

interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly Entry[];
  readonly ID: string;
  readonly key: string;
  readonly token: string;
  /** One result of a streaming call. A stream reports its errors in the response body. */
  readonly result?: { readonly canceled?: boolean; readonly events?: readonly { kv: Entry }[] };
}

interface Entry {
  readonly value?: string;
}

export const connectGateway: Connect = async (target, login) => {
  const http = httpTo(target);
  const call = (path: string, body: object) => http.post<Answer>(`/v3/${path}`, body);
  const put = async (key: string, value: string, lease?: string): Promise<number> =>
    Number((await call('kv/put', { key: btoa(key), value: btoa(value), lease })).header.revision);
  const list = async (prefix: string): Promise<number> =>
    (await call('kv/range', range(prefix))).kvs?.length ?? 0;
  const grant = async (ttlMs: number): Promise<Lease> => {
    const { ID } = await call('lease/grant', { TTL: ttlMs / 1000 });
    const renew = async (): Promise<void> => {
      const answer = await call('lease/keepalive', { ID });
      assert.ok(answer.result, JSON.stringify(answer));
    };
    return {
      put: (key, value) => put(key, value, ID),
      renew,
      revoke: () => call('lease/revoke', { ID }),
      async lock(name) {
        const { key } = await call('lock/lock', { name: btoa(name), lease: ID });
        const isHeld = async () => (await list(`${name}/`)) === 1;
        return { renew, isHeld, release: () => call('lock/unlock', { key }) };
      },
    };
  };
  if (login !== undefined) {
    const { token } = await call('auth/authenticate', { name: login.user, password: login.password });
    http.headers['authorization'] = token;
  }
  return {
    get: async (key) => (await call('kv/range', { key: btoa(key) })).kvs?.map(decode)[0],
    put,
    list,
    watch(key, { since, onValue, onError }) {
      const onLine = (line: string): void => {
        const { result } = JSON.parse(line) as Answer;
        if (result === undefined || result.canceled) onError(new Error(line));
        for (const { kv } of result?.events ?? []) onValue(decode(kv));
      };
      const create_request = { key: btoa(key), start_revision: since };
      return http.follow('POST', '/v3/watch', { create_request }, onLine, onError);
    },
    grant,
    lock: async (name, ttlMs) => (await grant(ttlMs)).lock(name),
    deleteRange: (prefix) => call('kv/deleterange', range(prefix)),
    compact: (revision) => call('kv/compaction', { revision, physical: true }),
    defragment: () => call('maintenance/defragment', {}),
    close: () => http.close(),
  };
};

function range(prefix: string): object {
  return { key: btoa(prefix), range_end: btoa(endOf(prefix)) };
}

function decode({ value = '' }: Entry): string {
  return Buffer.from(value, 'base64').toString();
}
