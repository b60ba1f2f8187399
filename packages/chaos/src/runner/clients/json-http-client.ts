import { Agent, request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';

import type { Clock } from '@seaworthy/core';

import type { NodeAddress } from '../environment/environment.ts';
import { messageOf } from '../../errors.ts';
import { withDeadline } from '../../util/deadline.ts';
import type { ClientContext, StoreCompletion, StoreOperation, TestClient } from './client.ts';

/**
 * After this many consecutive requests without a response the client changes nodes: the node may be gone for
 * good.
 */
const MAX_FAILURES = 4;

/** Maps operations to HTTP requests, and responses to completions. */
export interface Dialect {
  readonly describe: (clientUrl: string, operation: StoreOperation) => HttpRequest;
  readonly read: (operation: StoreOperation, answer: HttpAnswer) => StoreCompletion;
}

export interface HttpRequest {
  readonly url: string;
  readonly method: string;
  readonly body?: unknown;
}

export interface HttpAnswer {
  readonly status: number;
  /** The parsed JSON, or undefined if the body is not JSON. */
  readonly body: unknown;
}

/** Sends a request and gives the answer; rejects if none came. */
export type SendHttp = (request: HttpRequest, signal: AbortSignal) => Promise<HttpAnswer>;

/** The connections, the clock for timeouts, and the dialect of an HTTP client. */
export interface HttpClientSettings {
  readonly dialect?: Dialect;
  readonly agent?: Agent;
  /** Default: {@link sendHttp} through the agent. */
  readonly ask?: SendHttp;
  readonly clock?: Pick<Clock, 'schedule'>;
}

/** A node's answer that it is not the leader, with what it knows of the leader. */
export interface Redirect {
  readonly id: string | undefined;
  readonly clientUrl: string | undefined;
}

export interface JsonHttpClientSettings extends HttpClientSettings {
  readonly dialect: Dialect;
  /** Returns undefined if the answer is not a redirect. By default, no answer is treated as a redirect. */
  readonly readRedirect?: (answer: HttpAnswer) => Redirect | undefined;
}

/** One request, and what its response means. */
export interface HttpExchange<Completion> {
  /** Whether it changes nothing, so that a missing response counts as `fail`. */
  readonly isRead: boolean;
  readonly describe: (clientUrl: string) => HttpRequest;
  readonly read: (answer: HttpAnswer) => Completion;
}

/** A request that did not succeed. */
export interface HttpFailure {
  readonly type: 'fail' | 'info';
  readonly node?: string;
  readonly error: string;
}

/** Reaches a store through HTTP and JSON, one node at a time; see {@link Routing}. */
export class JsonHttpClient implements TestClient {
  #nodes: readonly NodeAddress[] = [];
  #timeoutMs = 0;
  #maxFailures = MAX_FAILURES;
  #at = 0;
  readonly #agent: Agent;
  readonly #send: SendHttp;
  readonly #dialect: Dialect;
  readonly #readRedirect: JsonHttpClientSettings['readRedirect'];
  readonly #clock: Pick<Clock, 'schedule'> | undefined;
  #failures = 0;

  /** Default: the network and the clock of this computer. */
  constructor(settings: JsonHttpClientSettings) {
    this.#agent = settings.agent ?? new Agent({ keepAlive: true });
    this.#send = settings.ask ?? ((request, signal) => sendHttp({ agent: this.#agent }, request, signal));
    this.#clock = settings.clock;
    this.#dialect = settings.dialect;
    this.#readRedirect = settings.readRedirect;
  }

  open({ nodes, routing, timeoutMs }: ClientContext): Promise<void> {
    this.#nodes = nodes;
    this.#maxFailures = routing === 'roam' ? 1 : MAX_FAILURES;
    this.#timeoutMs = timeoutMs;
    return Promise.resolve();
  }

  setup(): Promise<void> {
    return Promise.resolve();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    return await this.exchange(signal, {
      isRead: operation.f === 'get',
      describe: (clientUrl) => this.#dialect.describe(clientUrl, operation),
      read: (answer) => this.#dialect.read(operation, answer),
    });
  }

  /** @internal Sends a request to the current node, and changes nodes as the routing says. */
  async exchange<Completion extends Pick<StoreCompletion, 'type'>>(
    signal: AbortSignal,
    { isRead, describe, read }: HttpExchange<Completion>,
  ): Promise<Completion | HttpFailure> {
    const node = this.#nodes[this.#at];
    if (node === undefined) throw new Error('the client was not opened');
    let answer: HttpAnswer;
    try {
      const request = describe(node.clientUrl);
      const act = (end: AbortSignal): Promise<HttpAnswer> => this.#send(request, end);
      answer = await withDeadline(this.#timeoutMs, signal, act, this.#clock);
    } catch (error) {
      return this.#onNoResponse(node, isRead, error);
    }
    const completion = read(answer);
    if (completion.type === 'ok') this.#failures = 0;
    else this.#follow(answer);
    return { node: node.id, ...completion };
  }

  teardown(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    this.#agent.destroy();
    return Promise.resolve();
  }

  #onNoResponse(node: NodeAddress, isRead: boolean, error: unknown): HttpFailure {
    const refused = isRefusedConnection(error);
    if (refused || ++this.#failures >= this.#maxFailures) this.#move((this.#at + 1) % this.#nodes.length);
    return { type: refused || isRead ? 'fail' : 'info', node: node.id, error: reasonOf(error) };
  }

  /** A follower may name the leader, which may be a node that joined after the client was opened. */
  #follow(answer: HttpAnswer): void {
    const redirect = this.#readRedirect?.(answer);
    if (redirect === undefined) return;
    const { id, clientUrl } = redirect;
    if (id !== undefined && clientUrl && !this.#nodes.some((node) => node.id === id))
      this.#nodes = [...this.#nodes, { id, clientUrl }];
    const named = this.#nodes.findIndex((node) => node.id === id);
    this.#move(named === -1 || named === this.#at ? (this.#at + 1) % this.#nodes.length : named);
  }

  #move(to: number): void {
    this.#at = to;
    this.#failures = 0;
  }
}

/** Sends a request over HTTP, or, where its URL says so, over TLS. */
export async function sendHttp(
  { agent, headers: always }: { readonly agent: Agent; readonly headers?: Readonly<Record<string, string>> },
  { url, method, body }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  const request = url.startsWith('https:') ? requestHttps : requestHttp;
  const headers = { ...always, ...(body === undefined ? {} : { 'content-type': 'application/json' }) };
  return await new Promise<HttpAnswer>((resolve, reject) => {
    const outgoing = request(url, { method, headers, agent, signal }, (incoming) => {
      readJson(incoming).then((json) => resolve({ status: incoming.statusCode ?? 0, body: json }), reject);
    });
    outgoing.on('error', reject);
    outgoing.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

async function readJson(incoming: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  for await (const chunk of incoming) chunks.push(chunk as Buffer);
  try {
    return JSON.parse(Buffer.concat(chunks).toString()) as unknown;
  } catch {
    return undefined;
  }
}

/** The connection was refused, so the request was never sent. */
function isRefusedConnection(error: unknown): boolean {
  return error instanceof Error && (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
}

function reasonOf(error: unknown): string {
  const cause = error instanceof Error && error.name === 'AbortError' ? error.cause : error;
  if (!(cause instanceof Error)) return messageOf(error);
  return cause.name === 'TimeoutError' ? 'timeout: no answer came in time' : messageOf(cause);
}
