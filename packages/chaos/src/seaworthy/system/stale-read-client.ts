import type {
  ClientContext,
  StoreCompletion,
  StoreOperation,
  TestClient,
} from '../../runner/clients/client.ts';
import { HttpClient, SEAWORTHY_DIALECT } from './http-client.ts';
import { SeaworthyClient } from './seaworthy-client.ts';

/**
 * A client that makes serializable (possibly stale) reads at one node whenever `allowsStaleReads` returns
 * true.
 */
export class StaleReadClient implements TestClient {
  readonly #allowsStaleReads: () => boolean;
  readonly #client = new SeaworthyClient();
  readonly #staleClient = new HttpClient({
    dialect: {
      describe: (clientUrl, operation) => {
        const { url, ...request } = SEAWORTHY_DIALECT.describe(clientUrl, operation);
        return { ...request, url: `${url}?consistency=serializable` };
      },
      read: SEAWORTHY_DIALECT.read,
    },
  });

  constructor(allowsStaleReads: () => boolean) {
    this.#allowsStaleReads = allowsStaleReads;
  }

  async open(context: ClientContext): Promise<void> {
    await this.#client.open(context);
    await this.#staleClient.open({ ...context, routing: 'stay' });
  }

  async setup(): Promise<void> {
    await this.#client.setup();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    const client = operation.f === 'get' && this.#allowsStaleReads() ? this.#staleClient : this.#client;
    return await client.invoke(operation, signal);
  }

  async teardown(): Promise<void> {
    await this.#client.teardown();
  }

  async close(): Promise<void> {
    await Promise.all([this.#client.close(), this.#staleClient.close()]);
  }
}
