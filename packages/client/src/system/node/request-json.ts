import { Agent as HttpAgent, request as requestHttp, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as requestHttps, type RequestOptions } from 'node:https';

import { MAX_JSON_BYTES, parseJson } from '../json-body.ts';
import type { JsonRequest, RequestJson } from '../ports.ts';
import type { Security } from '../security.ts';
import { connectOptions } from './connect-options.ts';
import { explainTls } from './explain-tls.ts';
import { tlsOptionsOf } from './tls-options.ts';

const RAW = 'application/octet-stream';

/**
 * Sends requests over HTTP; follows no redirects and reads no more than 1 MiB of JSON. Unlike `fetch`, it
 * blocks no ports.
 */
export function jsonRequests(security: Security): RequestJson {
  const tls = tlsOptionsOf(security.tls);
  const optionsFor = connectOptions(tls);
  const agents = new WeakMap<AbortSignal, HttpAgent>();
  const agentOf = ({ url, connection }: JsonRequest): HttpAgent | false => {
    // The request gets its own connection, so that nothing stays open afterwards.
    if (connection === undefined || connection.aborted) return false;
    const known = agents.get(connection);
    if (known !== undefined) return known;
    const agent = new (url.startsWith('https:') ? HttpsAgent : HttpAgent)({ keepAlive: true });
    agents.set(connection, agent);
    connection.addEventListener('abort', () => agent.destroy(), { once: true });
    return agent;
  };
  return async (request, signal) => {
    const options = { ...optionsFor(request.url, signal), ...tls, signal, agent: agentOf(request) };
    const response = await respond(request, security, options);
    const status = response.statusCode ?? 0;
    if (request.maxRawBytes !== undefined && response.headers['content-type'] === RAW)
      return { status, body: undefined, raw: await readBody(response, request.maxRawBytes) };
    return { status, body: parseJson(new TextDecoder().decode(await readBody(response, MAX_JSON_BYTES))) };
  };
}

function respond(
  { method, url, body, maxRawBytes }: JsonRequest,
  security: Security,
  options: RequestOptions,
): Promise<IncomingMessage> {
  const request = url.startsWith('https:') ? requestHttps : requestHttp;
  const text = body === undefined ? undefined : JSON.stringify(body);
  const headers = {
    ...security.headers,
    accept: maxRawBytes === undefined ? 'application/json' : RAW,
    ...(text === undefined
      ? {}
      : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }),
  };
  return new Promise((resolve, reject) => {
    request(url, { ...options, method, headers }, resolve)
      .on('error', (error) => reject(explainTls(error)))
      .end(text);
  });
}

async function readBody(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new Error(`answered with more than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
