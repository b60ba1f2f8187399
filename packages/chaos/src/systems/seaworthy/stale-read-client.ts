import type { ClientContext, StoreCompletion, StoreOperation, TestClient } from '../../clients/client.ts';
import { HttpClient, OWN } from './http-client.ts';
import { SeaworthyClient } from './seaworthy-client.ts';

/** A client that reads what one node has, however old it is, whenever `readsCopies` says so. */
export class CopyReader implements TestClient {
  readonly #readsCopies: () => boolean;
  readonly #client = new SeaworthyClient();
  readonly #copy = new HttpClient({
    dialect: {
      describe: (clientUrl, operation) => {
        const { url, ...request } = OWN.describe(clientUrl, operation);
        return { ...request, url: `${url}?consistency=serializable` };
      },
      read: OWN.read,
    },
  });

  constructor(readsCopies: () => boolean) {
    this.#readsCopies = readsCopies;
  }

  async open(context: ClientContext): Promise<void> {
    await this.#client.open(context);
    await this.#copy.open({ ...context, routing: 'stay' });
  }

  async setup(): Promise<void> {
    await this.#client.setup();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    const client = operation.f === 'get' && this.#readsCopies() ? this.#copy : this.#client;
    return await client.invoke(operation, signal);
  }

  async teardown(): Promise<void> {
    await this.#client.teardown();
  }

  async close(): Promise<void> {
    await Promise.all([this.#client.close(), this.#copy.close()]);
  }
}
