import { setTimeout as pause } from 'node:timers/promises';

import { waitFor } from './wait.mjs';

const PAUSE_MS = 100;
/** How many acknowledgements of each client count as progress. */
const PROGRESS = 10;

/**
 * Clients that write one new key after the other, and record what was acknowledged.
 *
 * A client is `{ name, write(key, value), close?() }`. `read` resolves to a Map of the stored keys and values.
 */
export class Writer {
  #isStopped = false;
  #records;
  #loops;
  #read;

  constructor(clients, read) {
    const prefix = `written-${Date.now().toString(36)}`;
    this.#read = read;
    this.#records = clients.map(({ name }) => ({ name, acknowledged: new Map(), failures: [], gapMs: 0 }));
    this.#loops = clients.map((client, at) => this.#write(client, `${prefix}-${at}`, this.#records[at]));
  }

  async #write(client, prefix, record) {
    let last = performance.now();
    for (let number = 0; !this.#isStopped; number++) {
      const key = `${prefix}-${number}`;
      const value = new Date().toISOString();
      try {
        await client.write(key, value);
        record.acknowledged.set(key, value);
        record.gapMs = Math.max(record.gapMs, performance.now() - last);
        last = performance.now();
      } catch (error) {
        record.failures.push(`${value} ${error.code ?? error.name}: ${error.message}`);
      }
      await pause(PAUSE_MS);
    }
    record.gapMs = Math.max(record.gapMs, performance.now() - last);
    await client.close?.();
  }

  get acknowledgedKeys() {
    return this.#records.flatMap(({ acknowledged }) => [...acknowledged.keys()]);
  }

  /** Resolves once every client has had further writes acknowledged. */
  async untilProgress() {
    const goals = this.#records.map(({ acknowledged }) => acknowledged.size + PROGRESS);
    await waitFor(
      'writes of every client to be acknowledged',
      () => this.#records.every(({ acknowledged }, at) => acknowledged.size >= goals[at]),
      {
        intervalMs: PAUSE_MS,
        details: () => this.#records.map(({ name, failures }) => `${name}: ${failures.at(-1)}`).join('\n'),
      },
    );
  }

  get isStopped() {
    return this.#isStopped;
  }

  async stop() {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** What each client saw. `gapMs` is its longest time without an acknowledgement. */
  get figures() {
    return this.#records.map(({ acknowledged, ...rest }) => ({ ...rest, acknowledged: acknowledged.size }));
  }

  /** The acknowledged keys that are missing, or have another value. */
  async findLost() {
    const stored = await waitFor('the keys to be read', () => this.#read(this.acknowledgedKeys));
    return this.#records.flatMap(({ acknowledged }) =>
      [...acknowledged].filter(([key, value]) => stored.get(key) !== value).map(([key]) => key),
    );
  }
}
