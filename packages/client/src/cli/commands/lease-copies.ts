import type { Client } from '../../client.ts';
import type { CallOptions } from '../../options.ts';
import type { ExportedLease } from './import-reader.ts';

/** Grants one new lease for each exported lease, when its first key is written. */
export class LeaseCopies {
  readonly #client: Client;
  readonly #ids = new Map<string, Promise<number>>();

  constructor(client: Client) {
    this.#client = client;
  }

  copyOf({ id, ttlMs }: ExportedLease, options: CallOptions): Promise<number> {
    // The input may join exports of several clusters, whose leases have the same ids.
    const name = `${id} ${ttlMs}`;
    const copy = this.#ids.get(name) ?? this.#grant(ttlMs, options);
    this.#ids.set(name, copy);
    return copy;
  }

  async #grant(ttlMs: number, options: CallOptions): Promise<number> {
    const [granted] = (await this.#client.transaction({ then: [{ grant: ttlMs }] }, options)).results;
    if (granted?.did !== 'lease') throw new Error('a grant is answered with a lease');
    return granted.lease;
  }
}
