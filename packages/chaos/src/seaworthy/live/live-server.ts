import { timingSafeEqual } from 'node:crypto';
import {
  createServer,
  request,
  type ClientRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { finished } from 'node:stream';

import { systemClock } from '@seaworthy/core';
import type { LiveFeed } from '@seaworthy/kv-server';
import { livePage, LiveSockets } from '@seaworthy/kv-server/internal';

import type { Environment } from '../../runner/environment/environment.ts';
import { messageOf } from '../../errors.ts';
import { pageScript, pageScriptHash, pageStyle, pageStyleHash } from './page-script.generated.ts';
import type { CheckedLoad } from './checked-load.ts';
import { faultCommandSchema, type ManualNemesis } from './manual-nemesis.ts';
import { mayChange } from './may-change.ts';

export interface LiveServerOptions {
  readonly environment: Environment;
  readonly feed: LiveFeed;
  readonly nemesis: ManualNemesis;
  readonly load: CheckedLoad;
  /** A CSRF token. A page of another origin cannot read the status that holds it, and so cannot inject faults. */
  readonly token: string;
}

const MAX_COMMAND_BYTES = 65_536;
/** More than a node accepts. */
const MAX_FORWARDED_BYTES = 64 * 1_048_576;
/** Matches requests that are addressed to a specific node, such as `/node/n3/v1/…`. */
const OF_NODE = /^\/node\/([^/]+)(\/.*)$/;
/**
 * If a request has this header, an error from the node is returned with status 200. The lesson provokes errors on
 * purpose, and a browser would log any other status as a failure of the page.
 */
const EXPECTS_ERRORS = 'x-expect-errors';
const MAX_UNSENT_BYTES = 4 * 1_048_576;

/** Serves the live page with its fault controls, to browsers on this computer only. */
export function createLiveServer(options: LiveServerOptions): Server {
  const page = livePage({ pageScript, pageScriptHash, pageStyle, pageStyleHash });
  const server = createServer((clientRequest, response) => {
    answer(clientRequest, response, options, page).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else sendJson(response, 502, { error: messageOf(error) });
    });
  });
  const sockets = new LiveSockets(options.feed, systemClock);
  server.on('upgrade', (clientRequest, socket, head) => {
    if (isLocalRequest(clientRequest) && sockets.isFor(clientRequest))
      sockets.upgrade(clientRequest, socket, head);
    else socket.destroy();
  });
  return server;
}

/**
 * Guards against DNS rebinding: a foreign page whose name resolves to this computer must not reach the
 * server.
 */
function isLocalRequest({ headers: { host = '' } }: IncomingMessage): boolean {
  return /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/.test(host);
}

async function answer(
  clientRequest: IncomingMessage,
  response: ServerResponse,
  options: LiveServerOptions,
  { html, headers }: ReturnType<typeof livePage>,
): Promise<void> {
  const { url = '/', method = 'GET' } = clientRequest;
  if (!isLocalRequest(clientRequest))
    return sendJson(response, 403, { error: 'this server only accepts requests for localhost' });
  if (url === '/') {
    options.feed.prepare();
    return void response.writeHead(200, headers).end(html);
  }
  if (url === '/v1/live') return stream(response, options.feed);
  if (url === '/storm' && method === 'GET')
    return sendJson(response, 200, {
      ...options.nemesis.state,
      verdict: options.load.verdict,
      token: options.token,
    });
  if (url === '/storm') return await injectFault(clientRequest, response, options);
  const [, name, path = url] = OF_NODE.exec(url) ?? [];
  const body = await readBody(clientRequest, MAX_FORWARDED_BYTES);
  if (body === undefined) return sendJson(response, 413, { error: 'the body is too long' });
  const node = nodeFor(options, name);
  if (mayChange({ method, url: path, body }, options.load.prefix))
    finished(response, options.load.beginEdit());
  proxy(clientRequest, response, node, path).end(body);
}

function stream(response: ServerResponse, feed: LiveFeed): void {
  response.writeHead(200, { 'content-type': 'application/x-ndjson', 'cache-control': 'no-store' });
  const end = (): void => {
    leave();
    response.end();
  };
  const leave = feed.join({
    send: (lines) => {
      if (response.writableLength < MAX_UNSENT_BYTES) response.write(lines);
      else response.destroy();
    },
    end,
  });
  response.on('close', leave);
}

async function injectFault(
  clientRequest: IncomingMessage,
  response: ServerResponse,
  { nemesis, token }: LiveServerOptions,
): Promise<void> {
  const given = Buffer.from(String(clientRequest.headers['x-storm-token'] ?? ''));
  const known = Buffer.from(token);
  if (given.length !== known.length || !timingSafeEqual(given, known))
    return sendJson(response, 403, { error: 'only the live page may inject faults' });
  const body = await readBody(clientRequest, MAX_COMMAND_BYTES);
  if (body === undefined) return sendJson(response, 413, { error: 'the body is too long' });
  const parsed = faultCommandSchema.safeParse(JSON.parse(body.toString()));
  if (!parsed.success)
    return sendJson(response, 400, { error: parsed.error.issues[0]?.message ?? 'an unknown fault command' });
  await nemesis.apply(parsed.data);
  sendJson(response, 200, nemesis.state);
}

/** Undefined if the body is too long. */
async function readBody(clientRequest: IncomingMessage, maxBytes: number): Promise<Buffer | undefined> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of clientRequest as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > maxBytes) return undefined;
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

/** The client URL of the named node. Without a name, the URL of the running node with the fewest cut links. */
function nodeFor({ environment, nemesis }: LiveServerOptions, name: string | undefined): string {
  const { stopped, frozen, cut } = nemesis.state;
  const isDown = (id: string): boolean => stopped.includes(id) || frozen.includes(id);
  const cutFrom = (id: string): number => cut.filter(({ from }) => from === id).length;
  const [best] = [...environment.nodes]
    .filter(({ id }) => (name === undefined ? !isDown(id) : id === name))
    .sort((a, b) => cutFrom(a.id) - cutFrom(b.id));
  if (best === undefined) throw new Error('no node is available');
  return best.clientUrl;
}

/** Forwards a request to a node, and its response back. The caller sends the body. */
function proxy(
  clientRequest: IncomingMessage,
  response: ServerResponse,
  node: string,
  path: string,
): ClientRequest {
  // Pass the path as a request option instead of resolving it as a URL, because `//host/x` would resolve to another
  // host.
  const target = new URL(node);
  const statusOf = (status: number): number => (EXPECTS_ERRORS in clientRequest.headers ? 200 : status);
  const outgoing = request(
    target,
    { path, method: clientRequest.method, headers: { ...clientRequest.headers, host: target.host } },
    (incoming) => {
      response.writeHead(statusOf(incoming.statusCode ?? 502), incoming.headers);
      incoming.pipe(response);
    },
  );
  outgoing.on('error', (error) => {
    if (response.headersSent) response.destroy();
    else sendJson(response, statusOf(502), { error: `the node does not answer: ${error.message}` });
  });
  response.on('close', () => outgoing.destroy());
  return outgoing;
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json', 'cache-control': 'no-store' });
  response.end(JSON.stringify(body));
}
