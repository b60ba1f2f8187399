import { createClient, type Client as Store, type Draft } from '@seaworthy/client';

import type { Client } from '../../runner/clients/connection.ts';
import { ChaosError } from '../../errors.ts';
import type { Json, Outcome } from '../../runner/history/operation.ts';
import { failureOf, nodeOf } from './library-client.ts';

interface Call {
  readonly store: Store;
  readonly key: string;
  readonly value: Json;
  readonly options: { readonly signal: AbortSignal };
}

/** Resolves to the result of an operation, or to `REFUSED` if it did not take place. */
type Perform = (call: Call) => Promise<Json | typeof REFUSED>;

const REFUSED = Symbol('refused');
const ACCOUNTS = 'bank/';
const COMMITTED = 'committed/';

/** Lists are stored as text, with a space after each element. */
const append: Perform = async ({ store, key, value, options }) => {
  await store.append(key, `${JSON.stringify(value)} `, options);
  return value;
};

/** For each workload, its operations as calls of the client library. */
const OPERATIONS: Readonly<Record<string, Readonly<Record<string, Perform>>>> = {
  set: {
    add: ({ store, key, value, options }) =>
      store.put(`${key}/${JSON.stringify(value)}`, '', options).then(() => value),
    read: async (call) => Object.keys(await readFolder(`${call.key}/`, call)),
  },
  log: {
    append,
    read: async ({ store, key, options }) => elementsOf((await store.get(key, options))?.text),
  },
  queue: {
    enqueue: append,
    dequeue: ({ store, key, options }) =>
      store.transaction(async (transaction: Draft) => {
        const [head = null, ...rest] = elementsOf((await transaction.get(key))?.text);
        if (head !== null) transaction.put(key, rest.map((element) => `${element} `).join(''));
        return head;
      }, options),
  },
  counter: {
    add: ({ store, key, value, options }) => store.increment(key, Number(value), options).then(() => value),
    read: async ({ store, key, options }) => (await store.get(key, options))?.text ?? null,
  },
  // A message's revision is its offset.
  kafka: {
    send: async ({ store, key, value, options }) =>
      (await store.put(`${key}/${JSON.stringify(value)}`, '', options)).revision,
    async poll({ store, value, options }) {
      const polled: Record<string, [number, string][]> = {};
      for (const [key, from] of Object.entries(value as Record<string, number>)) {
        const records: [number, string][] = (polled[key] = []);
        for await (const entry of store.list({ prefix: `${key}/`, ...options }))
          if (entry.modRevision >= from) records.push([entry.modRevision, entry.key.slice(key.length + 1)]);
        const last = records.sort(([a], [b]) => a - b).at(-1);
        if (last !== undefined) await store.put(COMMITTED + key, String(last[0]), options);
      }
      return polled;
    },
    assign: async (call) =>
      Object.fromEntries(
        Object.entries(await readFolder(COMMITTED, call)).filter(([key]) =>
          (call.value as string[]).includes(key),
        ),
      ),
  },
  'unique-ids': {
    generate: async ({ store, options }) => (await store.increment('id', 1, options)).value,
  },
  bank: {
    async init({ store, value, options }) {
      for (const [account, balance] of Object.entries(value as Record<string, number>))
        await store.cas(ACCOUNTS + account, null, String(balance), options);
      return value;
    },
    transfer: ({ store, value, options }) =>
      store.transaction(async (transaction: Draft): ReturnType<Perform> => {
        const { from, to, amount } = value as { from: number; to: number; amount: number };
        const keys = [`${ACCOUNTS}${from}`, `${ACCOUNTS}${to}`] as const;
        const [source, target] = await Promise.all(keys.map((key) => transaction.get(key)));
        if (Number(source?.text ?? 0) < amount) return REFUSED;
        transaction.put(keys[0], String(Number(source?.text) - amount));
        transaction.put(keys[1], String(Number(target?.text ?? 0) + amount));
        return value;
      }, options),
    read: (call) => readFolder(ACCOUNTS, call),
  },
  lock: {
    acquire: async ({ store, key, value, options }) =>
      (await store.cas(key, null, value as string, options)).succeeded,
    release: ({ store, key, value, options }) =>
      store
        .transaction({ if: [{ of: key, value: value as string }], then: [{ delete: key }] }, options)
        .then(() => value),
  },
};

/** Performs a built-in workload other than `kv` and `register` on Seaworthy, through its client library. */
export function seaworthyWorkloadClient(workload: string): Client {
  const operations = Object.hasOwn(OPERATIONS, workload) ? OPERATIONS[workload] : undefined;
  if (operations === undefined)
    throw new ChaosError(
      'bad_arguments',
      `workload: expected one of ${Object.keys(OPERATIONS).join(', ')}, found ${workload}`,
    );
  return (node, { nodes, timeoutMs }) => {
    const store = createClient({
      endpoints: [node, ...nodes.filter(({ id }) => id !== node.id)].map(({ url }) => url),
      // Time out before the runner does, because the library knows better whether a call that timed out may have taken
      // effect.
      timeoutMs: Math.max(1, 0.9 * timeoutMs),
      attemptTimeoutMs: Math.max(1, timeoutMs / 2),
      discover: false,
    });
    return {
      async invoke({ f, key = '', value = null }, signal): Promise<Outcome> {
        const perform = operations[f];
        if (perform === undefined) throw new ChaosError('bad_client', `${workload} has no operation ${f}`);
        try {
          const result = await perform({ store, key, value, options: { signal } });
          return result === REFUSED
            ? { type: 'fail', error: 'insufficient funds', ...nodeOf(store) }
            : { type: 'ok', value: result, ...nodeOf(store) };
        } catch (error) {
          return { ...failureOf(error), ...nodeOf(store) };
        }
      },
      close: () => store.close(),
    };
  };
}

function elementsOf(text = ''): string[] {
  return text.split(' ').slice(0, -1);
}

/** Reads the values under a prefix at a single revision. The keys of the result have the prefix removed. */
async function readFolder(prefix: string, { store, options }: Call): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for await (const { key, text } of store.list({ prefix, ...options }))
    found[key.slice(prefix.length)] = text;
  return found;
}
