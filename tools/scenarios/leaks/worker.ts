import { EventEmitter, once } from 'node:events';

import { withDeadline } from '@seaworthy/test-support';

import type { Api, Client, Target, Unwatch } from '../clients/client.ts';
import { CONNECT } from '../clients/connect.ts';
import { ROOT, VISITOR } from './users.ts';

/**
 * Reading this key uses up the current slab of Node's buffer pool. A leaked view of a small buffer then keeps a whole
 * slab of its own alive, which makes the leak visible.
 */
export const LONG_KEY = 'long';
/**
 * These lengths lie below and above the thresholds at which V8, Node and the server change how they allocate memory.
 */
const VALUE_BYTES = [0, 10, 100, 1_000, 5_000];
/**
 * The number of puts, and of gets, that a round has in flight at once. Over HTTP/1.1, each request needs its own
 * connection.
 */
const BURST: Readonly<Record<Api, number>> = { native: 60, http: 2, grpc: 12, gateway: 2, lines: 24 };
/** Longer than any pause of a busy machine. */
const TTL_MS = 30_000;

/** A client that stays connected, with a watch that stays open, and runs rounds of the mixed load through one API. */
export class Worker {
  readonly #api: Api;
  readonly #target: Target;
  readonly #name: string;
  readonly #changes = new EventEmitter();
  #client: Client | null = null;
  /** Aborted when the watch that stays open has failed, so that no round waits for its changes. */
  #watch = new AbortController();
  #rounds = 0;

  constructor(api: Api, target: Target, number: number) {
    this.#api = api;
    this.#target = target;
    this.#name = `${api}${number}`;
  }

  /** After a failure, the next round has a new client. */
  async round(): Promise<void> {
    try {
      await withDeadline(`a round of ${this.#name}`, this.#round());
    } catch (error) {
      await this.#client?.close();
      this.#client = null;
      throw error;
    }
  }

  async #round(): Promise<void> {
    const [name, round] = [this.#name, this.#rounds++];
    const client = this.#client ?? (await this.#connect());
    const { signal } = this.#watch;
    signal.throwIfAborted();
    await Promise.all([
      once(this.#changes, 'change', { signal }),
      client.put(`watched-${name}`, String(round)),
    ]);
    await client.put(`data-${name}-${round % 2}`, 'x'.repeat(VALUE_BYTES[round % VALUE_BYTES.length] ?? 0));
    const keys = Array.from({ length: BURST[this.#api] }, (_, number) => `burst-${number}`);
    await Promise.all(keys.map((key) => client.put(key, name)));
    await Promise.all(keys.map((key) => client.get(key)));
    await client.get(LONG_KEY);
    await client.list(`data-${name}-`);

    const lease = await client.grant(TTL_MS);
    await lease.put(`leased-${name}`, name);
    await lease.renew();
    const lock = await lease.lock(`lock${round % 2}`);
    await lock.release();
    await lease.revoke();

    const unwatch = await watchOneChange(client, `brief-${name}`);
    await unwatch();
    await this.#visit();
  }

  async #connect(): Promise<Client> {
    const client = (this.#client = await CONNECT[this.#api](this.#target, ROOT));
    const watch = (this.#watch = new AbortController());
    await client.watch(`watched-${this.#name}`, {
      onValue: () => this.#changes.emit('change'),
      onError: (error) => watch.abort(error),
    });
    return client;
  }

  /** A client logs in, and leaves behind an open watch and a lease that expires. */
  async #visit(): Promise<void> {
    const visitor = await CONNECT[this.#api](this.#target, VISITOR);
    try {
      await watchOneChange(visitor, `visited-${this.#name}`);
      await visitor.grant(1_000);
    } finally {
      await visitor.close();
    }
  }
}

async function watchOneChange(client: Client, key: string): Promise<Unwatch> {
  const changed = Promise.withResolvers<unknown>();
  // The watch may also fail before or after the wait below, for example when its client is closed.
  changed.promise.catch(() => undefined);
  const unwatch = await client.watch(key, { onValue: changed.resolve, onError: changed.reject });
  await client.put(key, key);
  await changed.promise;
  return unwatch;
}
