import type { Client, ClientClock, Lock } from '@seaworthy/client';
import { systemClock } from '@seaworthy/core';

import type { KeysAnswer, KeysRequest, WatchedKeys } from '../../runner/history/keys.ts';
import type { KeysPlan, KeysRange } from '../../runner/history/transaction.ts';
import { OpenWatch } from './open-watch.ts';
import { fromLibrary, partsOf } from './result-mapping.ts';

export interface LibraryCallsOptions {
  readonly client: Client;
  /** Creates a separate client for a lock, so that its holder can disappear without releasing it. */
  readonly create: () => Client;
  readonly lockTimeoutMs: number;
  /** Default: the system clock. */
  readonly clock: Pick<ClientClock, 'schedule'> | undefined;
}

/** How long a poll waits for events of a watch. */
const WATCH_MS = 300;

/** Performs operations on ordered keys in the way that users of the client library would. */
export class LibraryCalls {
  readonly #options: LibraryCallsOptions;
  #watch: OpenWatch | null = null;
  #held: { readonly lock: Lock; readonly client: Client } | null = null;

  constructor(options: LibraryCallsOptions) {
    this.#options = options;
  }

  async call(request: KeysRequest, signal: AbortSignal): Promise<KeysAnswer> {
    switch (request.do) {
      case 'txn':
        return await this.#transact(request.plan, signal);
      case 'read':
        return await this.#read(request, signal);
      case 'move':
        return await this.#move(request, signal);
      case 'watch':
        return await this.#follow(request.watch);
      case 'lock':
        return await this.#lock(request, signal);
      case 'unlock':
        return await this.#unlock(request.isLost, signal);
    }
  }

  async close(): Promise<void> {
    this.#watch?.close();
    await this.#held?.client.close();
  }

  async #transact(plan: KeysPlan, signal: AbortSignal): Promise<KeysAnswer> {
    const { client } = this.#options;
    const [only, ...others] = plan.then ?? [];
    const isPlain = plan.if === undefined && plan.else === undefined && others.length === 0;
    if (isPlain && only !== undefined && 'increment' in only) {
      const { value, revision } = await client.increment(only.increment, only.by, { signal });
      return { did: 'txn', succeeded: true, revision, results: [{ did: 'add', value }] };
    }
    if (
      isPlain &&
      only !== undefined &&
      'delete' in only &&
      typeof only.delete === 'object' &&
      !only.previous
    ) {
      const { deleted, revision } = await client.deleteRange(only.delete, { signal });
      return { did: 'txn', succeeded: true, revision, results: [{ did: 'delete', deleted, previous: [] }] };
    }
    const { succeeded, revision, results } = await client.transaction(plan, { signal });
    return { did: 'txn', succeeded, revision, results: partsOf(results) };
  }

  /**
   * The library reports the revision of a range read only together with its keys, so the result for an empty range has
   * no revision.
   */
  async #read(
    { plan, isLocal = false }: Extract<KeysRequest, { do: 'read' }>,
    signal: AbortSignal,
  ): Promise<KeysAnswer> {
    const [action] = plan.then ?? [];
    if (action === undefined || !('get' in action)) throw new Error('a read has one get');
    const { get, want, limit = 0, reverse, revision = 0 } = action;
    const consistency = isLocal ? 'serializable' : 'linearizable';
    const range = { ...rangeOf(get), consistency, signal } as const;
    const { client } = this.#options;
    if (want === 'count') {
      const count = await client.count(range);
      return { did: 'txn', succeeded: true, results: [{ did: 'get', items: [], count, more: false }] };
    }
    const items = [];
    let seen: number | undefined;
    const options = { ...range, reverse, keysOnly: want === 'keys', limit: limit === 0 ? undefined : limit };
    for await (const item of client.list({ ...options, revision: revision === 0 ? undefined : revision })) {
      if (revision === 0) seen = item.revision;
      items.push(fromLibrary(item));
    }
    const result = { did: 'get', items, count: items.length, more: items.length === limit } as const;
    return {
      did: 'txn',
      succeeded: true,
      ...(seen === undefined ? {} : { revision: seen }),
      results: [result],
    };
  }

  async #move(
    { from, to, by }: Extract<KeysRequest, { do: 'move' }>,
    signal: AbortSignal,
  ): Promise<KeysAnswer> {
    const values = await this.#options.client.transaction(
      async (transaction) => {
        const [less, more] = [await transaction.get(from), await transaction.get(to)];
        const after = [Number(less?.text ?? 0) - by, Number(more?.text ?? 0) + by] as const;
        transaction.put(from, String(after[0]));
        transaction.put(to, String(after[1]));
        return after;
      },
      { signal },
    );
    return { did: 'txn', succeeded: true, results: values.map((value) => ({ did: 'add', value })) };
  }

  async #follow(watched: WatchedKeys): Promise<KeysAnswer> {
    if (this.#watch?.id !== watched.id) {
      this.#watch?.close();
      const { client, clock = systemClock } = this.#options;
      const { id, of, since, previous, only } = watched;
      const end = new AbortController();
      const keys = typeof of === 'string' ? { key: of } : rangeOf(of);
      const watch = client.watch({ ...keys, since, previous, only, signal: end.signal });
      this.#watch = new OpenWatch(id, watch, clock, end);
    }
    return await this.#watch.take(WATCH_MS);
  }

  async #lock(
    { name, ttlMs }: Extract<KeysRequest, { do: 'lock' }>,
    signal: AbortSignal,
  ): Promise<KeysAnswer> {
    const { create, lockTimeoutMs } = this.#options;
    const client = create();
    try {
      const lock = await client.lock(name, { ttlMs, timeoutMs: lockTimeoutMs, signal });
      this.#held = { lock, client };
      return { did: 'lock', key: lock.key, token: lock.token };
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  async #unlock(isLost: boolean, signal: AbortSignal): Promise<KeysAnswer> {
    const held = this.#held;
    this.#held = null;
    try {
      if (!isLost) await held?.lock.release({ signal });
    } finally {
      await held?.client.close();
    }
    return { did: 'unlock' };
  }
}

function rangeOf(range: KeysRange): { prefix?: string; from?: string | undefined; to?: string | undefined } {
  // A single key is expressed as the range from that key to its immediate successor.
  return typeof range === 'string' ? { from: range, to: `${range}\0` } : range;
}
