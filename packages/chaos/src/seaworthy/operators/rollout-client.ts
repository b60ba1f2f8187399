import type {
  ClientContext,
  StoreCompletion,
  StoreOperation,
  TestClient,
} from '../../runner/clients/client.ts';
import { HttpClient } from '../system/http-client.ts';
import { LibraryClient } from '../system/library-client.ts';
import { CLIENTS, encrypted, type TlsUpgradeConnector } from './tls-upgrade-connector.ts';

/** The timeout of a request to a single node. It is shorter than the timeout of a request to the whole cluster. */
const ONE_NODE_MS = 10_000;
/** Errors that clients must never see during a correct rollout. */
const PERMANENT_ERRORS =
  /^(?:timeout|unavailable|outcome_unknown|unauthenticated|permission_denied|protocol)\b/;
const AUTH_ERRORS = /^(?:unauthenticated|permission_denied)\b/;

export interface RolloutClientOptions {
  readonly connector: TlsUpgradeConnector;
  /** The certificate authority that signs the servers' certificates once TLS is on. */
  readonly ca: string;
  /** Called for each request that failed although its client retried until the timeout. */
  readonly onFailure: (what: string) => void;
}

/**
 * A client that keeps working while operators replace nodes and turn on TLS and authentication. If it follows the
 * leader, it retries its requests, and reconnects like a restarted program once TLS and a login are required. With any
 * other routing it talks to single nodes, which may refuse its requests.
 */
export class RolloutClient implements TestClient {
  readonly #options: RolloutClientOptions;
  #client: LibraryClient | HttpClient | undefined;
  #context: ClientContext | undefined;
  #isEncrypted = false;

  constructor(options: RolloutClientOptions) {
    this.#options = options;
  }

  /** False if the client must still reconnect because the cluster has switched to TLS. */
  get isUpToDate(): boolean {
    return (
      !(this.#client instanceof LibraryClient) || this.#isEncrypted === this.#options.connector.isEncrypted
    );
  }

  async open(context: ClientContext): Promise<void> {
    const { connector, ca } = this.#options;
    this.#context = context;
    if (context.routing !== 'follow') {
      this.#client = new HttpClient({ ask: (request, signal) => connector.send(request, signal) });
      return await this.#client.open({ ...context, timeoutMs: Math.min(ONE_NODE_MS, context.timeoutMs) });
    }
    const settings = { discover: true, attemptTimeoutMs: 1000 };
    this.#isEncrypted = connector.isEncrypted;
    this.#client = new LibraryClient(this.#isEncrypted ? { ...settings, tls: { ca }, ...CLIENTS } : settings);
    const nodes = context.nodes.map((node) =>
      this.#isEncrypted ? { ...node, clientUrl: encrypted(node.clientUrl) } : node,
    );
    await this.#client.open({ ...context, nodes });
  }

  setup(): Promise<void> {
    return Promise.resolve();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    await this.#bringUpToDate();
    const completion = await this.#opened.invoke(operation, signal);
    this.#judge(`${operation.f} ${operation.key}`, completion);
    return completion;
  }

  teardown(): Promise<void> {
    return Promise.resolve();
  }

  async close(): Promise<void> {
    await this.#client?.close();
  }

  async #bringUpToDate(): Promise<void> {
    if (this.isUpToDate || this.#context === undefined) return;
    await this.#opened.close();
    await this.open(this.#context);
  }

  #judge(what: string, { type, error = '' }: StoreCompletion): void {
    const bad = this.#client instanceof LibraryClient ? PERMANENT_ERRORS : AUTH_ERRORS;
    if (type !== 'ok' && bad.test(error)) this.#options.onFailure(`${what}: ${error}`);
  }

  get #opened(): LibraryClient | HttpClient {
    if (this.#client === undefined) throw new Error('the client was not opened');
    return this.#client;
  }
}
