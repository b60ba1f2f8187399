import { Agent, request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';

import type { Clock } from '@seaworthy/core';
import { z } from 'zod';

import type { NodeAddress } from '../environment/environment.ts';
import { messageOf } from '../errors.ts';
import { nameOfMember } from '../systems/seaworthy/member-name.ts';
import { withDeadline } from '../util/deadline.ts';
import type { ClientContext, StoreCompletion, StoreOperation, TestClient } from './client.ts';

const revision = z.number().optional();
const keyState = z.object({ value: z.string() });
const getAnswer = keyState.extend({ revision, modRevision: revision });
const writeAnswer = z.object({ succeeded: z.boolean(), revision, current: keyState.nullish() });
const errorAnswer = z.object({
  error: z.string(),
  code: z.string(),
  leader: z.string().nullish(),
  leaderUrl: z.string().nullish(),
});

/** Codes that leave open whether a write took effect. */
const UNCLEAR = new Set(['outcome_unknown', 'internal']);
/** A node that was silent so many times in a row is given up by those who stay: it may be gone for good. */
const PATIENCE = 4;

/** How operations look as requests, and what answers mean. */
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
  /** JSON; undefined where it is none. */
  readonly body: unknown;
}

/** Sends a request and gives the answer; rejects if none came. */
export type Ask = (request: HttpRequest, signal: AbortSignal) => Promise<HttpAnswer>;

/** Where its connections come from, by which clock it gives up, and how it speaks. */
export interface HttpClientSettings {
  readonly dialect?: Dialect;
  readonly agent?: Agent;
  /** Default: {@link ask} through the agent. */
  readonly ask?: Ask;
  readonly clock?: Pick<Clock, 'schedule'>;
}

/** Reaches a store through HTTP and JSON, one node at a time; see {@link Routing}. */
export class HttpClient implements TestClient {
  #nodes: readonly NodeAddress[] = [];
  #timeoutMs = 0;
  #patience = PATIENCE;
  #at = 0;
  readonly #agent: Agent;
  readonly #ask: Ask;
  readonly #dialect: Dialect;
  readonly #clock: Pick<Clock, 'schedule'> | undefined;
  #disappointments = 0;

  /** Default: the network and the clock of this computer. */
  constructor(settings: HttpClientSettings = {}) {
    this.#agent = settings.agent ?? new Agent({ keepAlive: true });
    this.#ask = settings.ask ?? ((request, signal) => ask({ agent: this.#agent }, request, signal));
    this.#clock = settings.clock;
    this.#dialect = settings.dialect ?? OWN;
  }

  open({ nodes, routing, timeoutMs }: ClientContext): Promise<void> {
    this.#nodes = nodes;
    this.#patience = routing === 'roam' ? 1 : PATIENCE;
    this.#timeoutMs = timeoutMs;
    return Promise.resolve();
  }

  setup(): Promise<void> {
    return Promise.resolve();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    const node = this.#nodes[this.#at];
    if (node === undefined) throw new Error('the client was not opened');
    let answer: HttpAnswer;
    try {
      const request = this.#dialect.describe(node.clientUrl, operation);
      const act = (end: AbortSignal): Promise<HttpAnswer> => this.#ask(request, end);
      answer = await withDeadline(this.#timeoutMs, signal, act, this.#clock);
    } catch (error) {
      return this.#lost(node, operation, error);
    }
    const completion = this.#dialect.read(operation, answer);
    if (completion.type === 'ok') this.#disappointments = 0;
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

  #lost(node: NodeAddress, operation: StoreOperation, error: unknown): StoreCompletion {
    const refused = isRefusedConnection(error);
    if (refused || ++this.#disappointments >= this.#patience) this.#move((this.#at + 1) % this.#nodes.length);
    const harmless = refused || operation.f === 'get';
    return { type: harmless ? 'fail' : 'info', node: node.id, error: reasonOf(error) };
  }

  /** A node that says it does not lead knows better than we do. It may name one that came later. */
  #follow({ body }: HttpAnswer): void {
    const parsed = errorAnswer.safeParse(body);
    if (!parsed.success || parsed.data.code !== 'not_leader') return;
    const { leader, leaderUrl: clientUrl } = parsed.data;
    const id = leader ? nameOfMember(leader) : undefined;
    if (id !== undefined && clientUrl && !this.#nodes.some((node) => node.id === id))
      this.#nodes = [...this.#nodes, { id, clientUrl }];
    const named = this.#nodes.findIndex((node) => node.id === id);
    this.#move(named === -1 || named === this.#at ? (this.#at + 1) % this.#nodes.length : named);
  }

  #move(to: number): void {
    this.#at = to;
    this.#disappointments = 0;
  }
}

/** Sends a request over HTTP, or, where its URL says so, over TLS. */
export async function ask(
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

/** How Seaworthy speaks. */
export const OWN: Dialect = { describe, read };

function describe(clientUrl: string, operation: StoreOperation): HttpRequest {
  const path = `${clientUrl}/v1/kv/${encodeURIComponent(operation.key)}`;
  switch (operation.f) {
    case 'get':
      return { url: path, method: 'GET' };
    case 'put':
      return { url: path, method: 'PUT', body: { value: operation.value } };
    case 'append':
      return { url: `${path}/append`, method: 'POST', body: { value: operation.value } };
    case 'delete':
      return { url: path, method: 'DELETE' };
    case 'cas': {
      const { expected, value } = operation;
      return { url: `${path}/cas`, method: 'POST', body: { expected, value } };
    }
  }
}

function read(operation: StoreOperation, { status, body }: HttpAnswer): StoreCompletion {
  if (status !== 200) return readError(operation, status, body);
  if (operation.f === 'get') {
    const { value, modRevision } = getAnswer.parse(body);
    return { type: 'ok', value, ...(modRevision === undefined ? {} : { revision: modRevision }) };
  }
  const { succeeded, current, ...rest } = writeAnswer.parse(body);
  const more = rest.revision === undefined ? {} : { revision: rest.revision };
  switch (operation.f) {
    case 'put':
    case 'append':
      return { type: 'ok', ...more };
    case 'delete':
      return { type: 'ok', value: succeeded, ...more };
    case 'cas':
      return succeeded || current === undefined
        ? { type: 'ok', value: succeeded, ...more }
        : { type: 'ok', value: false, current: current?.value ?? null, ...more };
  }
}

function readError(operation: StoreOperation, status: number, body: unknown): StoreCompletion {
  const parsed = errorAnswer.safeParse(body);
  if (!parsed.success)
    return { type: operation.f === 'get' ? 'fail' : 'info', error: `HTTP status ${status}` };
  const { code, error } = parsed.data;
  if (operation.f === 'get' && code === 'key_not_found') return { type: 'ok', value: null };
  const unclear = operation.f !== 'get' && UNCLEAR.has(code);
  return { type: unclear ? 'info' : 'fail', error: `${code}: ${error}` };
}

/** No connection came to be, so nothing was asked. */
function isRefusedConnection(error: unknown): boolean {
  return error instanceof Error && (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
}

function reasonOf(error: unknown): string {
  const cause = error instanceof Error && error.name === 'AbortError' ? error.cause : error;
  if (!(cause instanceof Error)) return messageOf(error);
  return cause.name === 'TimeoutError' ? 'timeout: no answer came in time' : messageOf(cause);
}
