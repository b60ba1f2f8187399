import type { Client } from '../client.ts';
import { connect } from '../connect.ts';
import type { TransactionPlan } from '../keys/backend.ts';
import type { CasResult, StoredValue } from '../keys/single-results.ts';
import type { ClientOptions } from '../options.ts';
import { parseEndpoints } from '../system/endpoint.ts';
import { LoadError, type Done, type LoadConnection, type LoadTarget, type Operation } from './target.ts';

/**
 * A Seaworthy cluster as a load target. Every connection is a separate client. Successive connections send their
 * serializable reads to successive servers.
 */
export function seaworthyTarget(options: ClientOptions): LoadTarget {
  const endpoints = parseEndpoints(options.endpoints, options.tls !== undefined);
  let opened = 0;
  return {
    open: async (signal) => {
      const first = opened++ % endpoints.length;
      const rotated = [...endpoints.slice(first), ...endpoints.slice(0, first)];
      return new ClientConnection(await connectUnless(signal, { ...options, endpoints: rotated }));
    },
  };
}

/** Connects; the signal aborts the attempt but does not close a client that has connected. */
async function connectUnless(signal: AbortSignal | undefined, options: ClientOptions): Promise<Client> {
  const attempt = new AbortController();
  const abort = (): void => {
    attempt.abort(signal?.reason);
  };
  if (signal?.aborted === true) abort();
  signal?.addEventListener('abort', abort);
  try {
    return await connect({ ...options, signal: attempt.signal });
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}

const LEASE_MS = 600_000;
const PAGE_KEYS = 1000;

class ClientConnection implements LoadConnection {
  readonly #client: Client;
  #lease: Promise<number> | undefined;

  constructor(client: Client) {
    this.#client = client;
  }

  start({ kind, key, value }: Operation, done: Done): void {
    const client = this.#client;
    switch (kind) {
      case 'put':
      case 'append':
        client[kind](key, value).then(() => {
          done(null);
        }, done);
        return;
      case 'cas':
        client.cas(key, value, value).then((result) => {
          done(refusalOf(result));
        }, done);
        return;
      case 'get':
      case 'get-serializable':
        client.get(key, { consistency: kind === 'get' ? 'linearizable' : 'serializable' }).then((state) => {
          done(absenceOf(state));
        }, done);
        return;
      case 'txn': {
        const plan: TransactionPlan = {
          if: [{ of: key, value }],
          then: [{ put: key, value }, { get: key }, { put: Buffer.concat([key, Buffer.from('+')]), value }],
        };
        client.transaction(plan).then((result) => {
          done(refusalOf(result));
        }, done);
        return;
      }
      case 'range':
        // The first item arrives only after the whole page has been read, so waiting for it is enough.
        client
          .list({ from: key, limit: PAGE_KEYS, raw: true })
          .next()
          .then(() => {
            done(null);
          }, done);
        return;
      case 'renew':
        this.#renew().then(done, done);
    }
  }

  async #renew(): Promise<LoadError | null> {
    this.#lease ??= this.#grant();
    const { results } = await this.#client.transaction({ then: [{ renew: await this.#lease }] });
    const [result] = results;
    return result?.did === 'lease' && result.ttlMs > 0
      ? null
      : new LoadError('no_lease', 'the lease has ended');
  }

  async #grant(): Promise<number> {
    const { results } = await this.#client.transaction({ then: [{ grant: LEASE_MS }] });
    const [result] = results;
    return result?.did === 'lease' ? result.lease : 0;
  }

  async close(): Promise<void> {
    await this.#client.close();
  }
}

function refusalOf({ succeeded }: Pick<CasResult, 'succeeded'>): LoadError | null {
  return succeeded ? null : new LoadError('cas_refused', 'the key did not have the value that cas expects');
}

function absenceOf(state: StoredValue | null): LoadError | null {
  return state === null ? new LoadError('no_such_key', 'the key to read does not exist') : null;
}
