import type { ClientContext, StoreCompletion, StoreOperation, TestClient } from '../../clients/client.ts';
import { HttpClient } from '../../systems/seaworthy/http-client.ts';
import { LibraryClient } from '../../systems/seaworthy/library-client.ts';
import { CLIENTS, encrypted, type TlsUpgradeConnector } from './tls-upgrade-connector.ts';

/** A single node is not waited for as long as the cluster is. */
const ONE_NODE_MS = 10_000;
/** What clients of a cluster that is well looked after are never told. */
const PERMANENT_ERRORS =
  /^(?:timeout|unavailable|outcome_unknown|unauthenticated|permission_denied|protocol)\b/;
const AUTH_ERRORS = /^(?:unauthenticated|permission_denied)\b/;

export interface RolloutClientOptions {
  readonly connector: TlsUpgradeConnector;
  /** The authority of the certificates that servers will have. */
  readonly ca: string;
  /** Is told of each request that failed for good, though its client had repeated it until its time was up. */
  readonly onFailure: (what: string) => void;
}

/**
 * A client that goes on while operators replace nodes, encrypt connections and ask who is there. Those that follow the leader repeat
 * what was not done, and begin anew, as restarted programs do, when they are to use TLS and the name of a user. The others talk to
 * single nodes, which may refuse.
 */
export class RolloutClient implements TestClient {
  readonly #options: RolloutClientOptions;
  #client: LibraryClient | HttpClient | undefined;
  #context: ClientContext | undefined;
  #isEncrypted = false;

  constructor(options: RolloutClientOptions) {
    this.#options = options;
  }

  /** Whether it reaches the cluster as it should by now. */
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
