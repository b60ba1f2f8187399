// The steps that leave something in the node. Each goes on until the node refuses more, or its time is up.
import { bytesField, numberField, putRequest } from '@seaworthy/test-support/clients';

import { discard } from './clients.ts';
import { fitting, LIMITS, nameOf } from './sizes.ts';
import { type Step, STORED } from './step.ts';

const HOUR_MS = 3_600_000;
const SHORTEST_NAME = 8;
const LONGEST_USER_NAME = 128;

/** Writes keys in transactions. If `lease` is not 0, the keys are attached to that lease. */
function putAll(keys: readonly string[], value: Buffer, lease = 0): Buffer[] {
  const put = (key: string): Buffer =>
    Buffer.concat([putRequest(Buffer.from(key), value), numberField(3, lease)]);
  return keys.map((key) => bytesField(2, bytesField(2, put(key))));
}

/** `distinct` is the number of transactions after which the keys repeat, which fills the history instead. */
function puts(prefix: string, distinct: number): Step {
  return (sizes) => {
    const [keyBytes, valueBytes] = sizes.oneOf([
      [SHORTEST_NAME, 1],
      [SHORTEST_NAME, sizes.between(1, LIMITS.valueBytes)],
      [sizes.between(SHORTEST_NAME, LIMITS.keyBytes), sizes.between(1, LIMITS.valueBytes)],
    ] as const);
    const each = fitting(keyBytes + valueBytes, LIMITS.operations);
    return {
      drawn: { keyBytes, valueBytes },
      run(clients) {
        const [grpc, value] = [clients.grpc(), Buffer.alloc(valueBytes, 'v')];
        return clients.send(Infinity, 4, (number) => {
          const first = (number % distinct) * each;
          const keys = Array.from({ length: each }, (_, at) => nameOf(prefix, first + at, keyBytes));
          return grpc.call('etcdserverpb.KV/Txn', ...putAll(keys, value));
        });
      },
    };
  };
}

export const keys = puts(STORED, Infinity);

export const STORES: Readonly<Record<string, Step>> = {
  history: puts('h/', 2),

  leases(sizes) {
    const keyBytes = sizes.between(SHORTEST_NAME, LIMITS.keyBytes);
    const keysEach = sizes.between(1, LIMITS.keysOfLease);
    const each = fitting(keyBytes, Math.min(keysEach, LIMITS.operations));
    return {
      drawn: { keyBytes, keysEach },
      run(clients) {
        const [http, grpc] = [clients.http(), clients.grpc()];
        return clients.send(Infinity, 16, async (number) => {
          const { lease } = await http.post<{ lease: number }>('/v1/leases', { ttlMs: HOUR_MS });
          for (let first = 0; first + each <= keysEach; first += each) {
            const names = Array.from({ length: each }, (_, at) =>
              nameOf(`l${number}/`, first + at, keyBytes),
            );
            await grpc.call('etcdserverpb.KV/Txn', ...putAll(names, Buffer.alloc(0), lease));
          }
        });
      },
    };
  },

  'empty leases': () => ({
    drawn: {},
    run(clients) {
      const [http, then] = [clients.http(), Array.from({ length: 1_000 }, () => ({ grant: HOUR_MS }))];
      return clients.send(Infinity, 4, () => discard(http, 'POST', '/v1/txn', { then }));
    },
  }),

  /** Creates roles, and then users who each use a different selection of these roles. */
  accounts(sizes) {
    const prefixBytes = sizes.oneOf([16, 300, sizes.between(16, LIMITS.keyBytes)]);
    const permissions = sizes.between(1, fitting(prefixBytes, LIMITS.permissions, LIMITS.accessRequestBytes));
    const roles = sizes.between(1, LIMITS.rolesOfUser);
    const nameBytes = sizes.between(SHORTEST_NAME, LONGEST_USER_NAME);
    const note = 'n'.repeat(sizes.between(1, 1_000));
    const prefixOf = (role: number, at: number): string => nameOf(`r${role}/`, at, prefixBytes);
    return {
      drawn: { roles, permissions, prefixBytes, nameBytes, noteBytes: note.length },
      async run(clients) {
        const [root, user] = [clients.http(), clients.http()];
        const created: string[] = [];
        await clients.send(roles, 1, async (role) => {
          const name = nameOf('r', role, nameBytes);
          const grant = (_: unknown, at: number): object => ({ prefix: prefixOf(role, at), access: 'read' });
          await root.post('/v1/roles', { name, permissions: Array.from({ length: permissions }, grant) });
          created.push(name);
        });
        if (!created.includes(nameOf('r', 0, nameBytes))) return;
        await clients.send(LIMITS.users, 8, async (number) => {
          const name = nameOf('u', number, nameBytes);
          const selected = created.filter((_, at) => at === 0 || at !== number % created.length);
          await root.post('/v1/users', { name, password: null, roles: selected });
          const { token } = await root.post<{ token: string }>('/v1/tokens', { user: name, note });
          user.headers['authorization'] = `Bearer ${token}`;
          await user.post('/v1/txn', { then: [{ get: prefixOf(0, 0) }] });
        });
      },
    };
  },

  /** Leaves responses in sessions, and never acknowledges them. */
  sessions(sizes) {
    const valueBytes = sizes.between(1, LIMITS.valueBytes);
    const responses = sizes.between(1, 1_000);
    return {
      drawn: { valueBytes, responses },
      async run(clients) {
        const root = clients.http();
        await clients.send(1, 1, () => root.call('PUT', '/v1/kv/s', { value: 'v'.repeat(valueBytes) }));
        await clients.send(LIMITS.sessions, 8, async () => {
          const { session } = await root.post<{ session: number }>('/v1/sessions');
          const http = clients.http();
          http.headers['seaworthy-session'] = String(session);
          for (let sequence = 1; sequence <= responses; sequence++) {
            http.headers['seaworthy-sequence'] = String(sequence);
            await discard(http, 'POST', '/v1/kv/s/cas', { expected: 'x', value: 'y' });
          }
          http.close();
        });
      },
    };
  },
};
