import { setTimeout as delay } from 'node:timers/promises';

import type { ClientContext, TestClient } from '../../../packages/chaos/src/runner/clients/client.ts';
import { LibraryClient } from '../../../packages/chaos/src/seaworthy/system/library-client.ts';

const BURST_EVERY_MS = 40;

/**
 * Sends the requests of all processes in bursts over one connection. A leader puts only such requests into one log
 * entry, so with a connection for each process, a restore would never have to stop inside an entry.
 */
export class SharedClient {
  readonly #client = new LibraryClient();
  readonly #prepare: () => Promise<void>;
  #opened: Promise<void> | undefined;
  #prepared: Promise<void> | undefined;
  #burst: Promise<void> | undefined;

  /** The first request waits for `prepare`. */
  constructor(prepare: () => Promise<void>) {
    this.#prepare = prepare;
  }

  /** The client of one process. */
  readonly makeClient = (): TestClient => ({
    open: (context: ClientContext) => (this.#opened ??= this.#client.open(context)),
    // The runner repeats a set-up that takes longer than a request may.
    setup: () => (this.#prepared ??= this.#prepare()),
    invoke: (operation, signal) => this.#client.invoke(operation, signal),
    call: async (request, signal) => {
      await (this.#burst ??= delay(BURST_EVERY_MS).then(() => (this.#burst = undefined)));
      return await this.#client.call(request, signal);
    },
    teardown: () => Promise.resolve(),
    close: () => Promise.resolve(),
  });

  [Symbol.asyncDispose](): Promise<void> {
    return this.#client.close();
  }
}
