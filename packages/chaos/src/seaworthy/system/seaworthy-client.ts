import type {
  ClientContext,
  KeysCompletion,
  StoreCompletion,
  StoreOperation,
  StoreTransaction,
  TestClient,
  TransactionCompletion,
} from '../../runner/clients/client.ts';
import type { KeysRequest } from '../../runner/history/keys.ts';
import { HttpClient } from './http-client.ts';
import { LibraryClient } from './library-client.ts';

/**
 * The test client of Seaworthy: with the routing `follow` it uses the library and its sessions, otherwise the
 * HTTP API of one node.
 */
export class SeaworthyClient implements TestClient {
  #client: LibraryClient | HttpClient | undefined;

  async open(context: ClientContext): Promise<void> {
    // Acquiring a lock takes three sequential requests. On a busy machine, the timeout of a single request is too short
    // for all three.
    const lockTimeoutMs = 2.5 * context.timeoutMs;
    this.#client =
      context.routing === 'follow' ? new LibraryClient({ discover: true }, lockTimeoutMs) : new HttpClient();
    await this.#client.open(context);
  }

  async setup(): Promise<void> {
    await this.#opened.setup();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    return await this.#opened.invoke(operation, signal);
  }

  /** The HTTP client handles single keys only; processes that use ordered keys have the routing `follow`. */
  async call(request: KeysRequest, signal: AbortSignal): Promise<KeysCompletion> {
    const client: TestClient = this.#opened;
    if (client.call === undefined) throw new Error('this client has no transactions');
    return await client.call(request, signal);
  }

  async transact(transaction: StoreTransaction, signal: AbortSignal): Promise<TransactionCompletion> {
    return await this.#opened.transact(transaction, signal);
  }

  async teardown(): Promise<void> {
    await this.#opened.teardown();
  }

  async close(): Promise<void> {
    await this.#client?.close();
  }

  get #opened(): LibraryClient | HttpClient {
    if (this.#client === undefined) throw new Error('the client was not opened');
    return this.#client;
  }
}
