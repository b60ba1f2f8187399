// The steps that need memory only while their requests or streams are open.
import { once } from 'node:events';

import { bytesField, endOf, numberField, putRequest, textField } from '@seaworthy/test-support/clients';

import { type Clients, discard } from './clients.ts';
import { fitting, LIMITS, nameOf, type Sizes } from './sizes.ts';
import { type Step, STORED } from './step.ts';

const MOST_CLIENTS = 60;
/** A lock's key is its name, a slash, and the lease's id in hexadecimal. */
const LEASE_SUFFIX_BYTES = 17;
const ALL_STORED = [textField(1, STORED), textField(2, endOf(STORED))];
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The numbers of the fields of etcd's `RangeRequest`. */
const RANGE_FIELDS = {
  limit: 3,
  sort_order: 5,
  sort_target: 6,
  keys_only: 8,
  count_only: 9,
  min_mod_revision: 10,
  max_create_revision: 13,
} as const;
type RangeOptions = Record<keyof typeof RANGE_FIELDS, number>;

function drawRange(sizes: Sizes): RangeOptions {
  return {
    limit: sizes.oneOf([0, 1, sizes.between(1, 1_000_000)]),
    sort_order: sizes.oneOf([1, 2]),
    sort_target: sizes.oneOf([0, 1, 2, 3, 4]),
    keys_only: sizes.oneOf([0, 0, 1]),
    count_only: sizes.oneOf([0, 0, 0, 0, 0, 1]),
    min_mod_revision: sizes.oneOf([0, 0, 2]),
    max_create_revision: sizes.oneOf([0, 0, 2 ** 40]),
  };
}

function rangeOf(options: RangeOptions): Buffer {
  const fields = Object.entries(RANGE_FIELDS).map(([name, field]) =>
    numberField(field, options[name as keyof RangeOptions]),
  );
  return Buffer.concat([...ALL_STORED, ...fields]);
}

/** A load in which each of many clients sends one request over a connection of its own. */
function atOnce<Drawn extends object>(
  draw: (sizes: Sizes) => Drawn,
  request: (clients: Clients, drawn: Drawn, number: number) => Promise<unknown>,
): Step {
  return (sizes) => {
    const drawn = { clients: sizes.between(1, MOST_CLIENTS), ...draw(sizes) };
    return {
      drawn,
      run: (clients) =>
        clients.send(drawn.clients, drawn.clients, (number) => request(clients, drawn, number)),
    };
  };
}

function drawWatches(sizes: Sizes): { watches: number; keyBytes: number } {
  return { watches: sizes.between(1, 20_000), keyBytes: sizes.between(16, LIMITS.keyBytes) };
}

/** Opens watches on distinct keys, and leaves them open. */
function watching(open: (clients: Clients) => (key: string) => Promise<unknown>): Step {
  return atOnce(drawWatches, async (clients, { watches, keyBytes }, number) => {
    const watch = open(clients);
    for (let at = 0; at < watches; at++) await watch(nameOf(`w${number}/`, at, keyBytes));
  });
}

export const LOADS: Readonly<Record<string, Step>> = {
  'gRPC ranges': atOnce(drawRange, (clients, range) =>
    clients.grpc().call('etcdserverpb.KV/Range', rangeOf(range)),
  ),

  'JSON ranges': atOnce(
    (sizes) => ({ range: drawRange(sizes) }),
    (clients, { range }) =>
      discard(clients.gateway(), 'POST', '/v3/kv/range', {
        ...range,
        key: base64(STORED),
        range_end: base64(endOf(STORED)),
        keys_only: range.keys_only === 1,
        count_only: range.count_only === 1,
      }),
  ),

  /** A transaction that writes goes through the log, so every member pays for its ranges, also after a restart. */
  'transactions of ranges': atOnce(
    (sizes) => ({
      ranges: sizes.between(1, LIMITS.operations - 1),
      writes: sizes.oneOf([false, true]),
      ...drawRange(sizes),
    }),
    (clients, { ranges, writes, ...range }) => {
      const read = bytesField(2, bytesField(1, rangeOf(range)));
      const write = bytesField(2, bytesField(2, textField(1, 't')));
      const operations = [...Array.from({ length: ranges }, () => read), ...(writes ? [write] : [])];
      return clients.grpc().call('etcdserverpb.KV/Txn', ...operations);
    },
  ),

  /** The decoded form of a short condition is many times larger than its bytes. */
  'nested conditions': atOnce(
    (sizes) => ({ nested: sizes.between(1, 60), calls: sizes.between(1, 100) }),
    (clients, { nested, calls }) => {
      const conditions = Array.from({ length: LIMITS.operations }, () => bytesField(1, textField(3, 't')));
      const inner = bytesField(2, bytesField(4, Buffer.concat(conditions)));
      const request = Buffer.concat(Array.from({ length: nested }, () => inner));
      const grpc = clients.grpc();
      return Promise.all(Array.from({ length: calls }, () => grpc.call('etcdserverpb.KV/Txn', request)));
    },
  ),

  'native lists': atOnce(
    (sizes) => ({ reverse: sizes.oneOf([false, true]), keysOnly: sizes.oneOf([false, true]) }),
    async (clients, { reverse, keysOnly }) => {
      let bytes = 0;
      for await (const { keyBytes } of clients
        .native()
        .list({ prefix: STORED, reverse, keysOnly, raw: true }))
        bytes += keyBytes.length;
      return bytes;
    },
  ),

  'other lists': atOnce(
    () => ({}),
    async (clients, _, number) => {
      const paths = ['/v1/roles', '/v1/users', '/v1/tokens', '/v1/leases', `/v1/kv?prefix=${STORED}`];
      await discard(clients.http(), 'GET', paths[number % paths.length] as string);
      await clients.grpc().call('etcdserverpb.Lease/LeaseLeases');
    },
  ),

  'writes that return the old value': atOnce(
    (sizes) => ({ valueBytes: sizes.between(1, LIMITS.valueBytes), calls: sizes.between(1, 16) }),
    (clients, { valueBytes, calls }) => {
      const request = [putRequest(Buffer.from('t'), Buffer.alloc(valueBytes)), numberField(4, 1)];
      const grpc = clients.grpc();
      return Promise.all(Array.from({ length: calls }, () => grpc.call('etcdserverpb.KV/Put', ...request)));
    },
  ),

  'many keys at once': atOnce(
    (sizes) => ({ keyBytes: sizes.between(16, LIMITS.keyBytes), calls: sizes.between(1, 16) }),
    (clients, { keyBytes, calls }) => {
      const then = Array.from({ length: fitting(keyBytes, 1_000) }, (_, at) => ({
        get: nameOf(STORED, at, keyBytes),
      }));
      const lines = clients.lines();
      return Promise.all(Array.from({ length: calls }, () => lines.call('txn', { then })));
    },
  ),

  /** Short actions and short keys take many times their bytes once they are decoded. Each call has its own connection. */
  'transactions in JSON': atOnce(
    (sizes) => ({
      api: sizes.oneOf(['http', 'lines']),
      lists: sizes.oneOf([false, true]),
      calls: sizes.between(1, 16),
    }),
    (clients, { api, lists, calls }) => {
      const body = {
        then: lists
          ? [{ delete: 't' }, { get: { prefix: STORED } }]
          : Array.from({ length: 1_000 }, () => ({ get: 'a' })),
      };
      const call = (): Promise<unknown> =>
        api === 'http' ? discard(clients.http(), 'POST', '/v1/txn', body) : clients.lines().call('txn', body);
      return Promise.all(Array.from({ length: calls }, call));
    },
  ),

  /** The calls stay open, and each derives several keys from its name. */
  'locks and elections': atOnce(
    (sizes) => ({
      method: sizes.oneOf(['v3lockpb.Lock/Lock', 'v3electionpb.Election/Observe']),
      nameBytes: sizes.between(16, LIMITS.keyBytes - LEASE_SUFFIX_BYTES),
      calls: sizes.between(1, 100),
    }),
    (clients, { method, nameBytes, calls }) => {
      const [grpc, name] = [clients.grpc(), textField(1, nameOf('q', 0, nameBytes))];
      return Promise.all(Array.from({ length: calls }, () => grpc.call(method, name)));
    },
  ),

  'gRPC watches': watching((clients) => {
    const stream = clients.grpc().stream('etcdserverpb.Watch/Watch');
    return (key) => {
      stream.send(bytesField(1, Buffer.concat([textField(1, key), textField(2, endOf(key))])));
      return stream.errored === null ? once(stream.resume(), 'data') : Promise.reject(stream.errored);
    };
  }),

  'native watches': watching((clients) => {
    const kv = clients.native();
    return (prefix) => kv.watch({ prefix }).ready();
  }),

  'line watches': watching((clients) => {
    const lines = clients.lines();
    return (prefix) => lines.call('watch', { prefix });
  }),
};

/** Comes last, because it empties the store. */
export const deletion = atOnce(
  (sizes) => ({ previous: sizes.oneOf([0, 1]) }),
  (clients, { previous }) => {
    const remove = (withPrevious: number): Promise<unknown> =>
      clients.grpc().call('etcdserverpb.KV/DeleteRange', ...ALL_STORED, numberField(3, withPrevious));
    // A deletion that returns the previous values is not split, so it may exceed the limit on a transaction's keys.
    return remove(previous).catch((error: Error) =>
      previous === 1 && error.message.includes('--max-transaction-keys') ? remove(0) : Promise.reject(error),
    );
  },
);
