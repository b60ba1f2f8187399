// The clients that the writer uses. All of them accept the options of the client library, with one URL as `endpoints`.
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';

import { createClient } from '@seaworthy/client';

const TIMEOUT_MS = 15_000;

export const LIBRARY = 'library';

/** Runs `use` with a new client of the library. */
export async function withClient(options, use) {
  const kv = createClient({ ...options, timeoutMs: TIMEOUT_MS });
  try {
    return await use(kv);
  } finally {
    await kv.close();
  }
}

/** A client that uses the library, which finds the leader and retries until its timeout. */
export function libraryClient(options) {
  const kv = createClient({ ...options, timeoutMs: TIMEOUT_MS });
  return { name: LIBRARY, write: (key, value) => kv.put(key, value), close: () => kv.close() };
}

/** Sends each request once: no retry, and no redirect is followed. */
export function httpClient({ endpoints, tls, user, password }, { keepAlive }) {
  const protocol = tls === undefined ? http : https;
  const agent = new protocol.Agent({ ...tls, keepAlive });
  const auth = user === undefined ? undefined : `${user}:${password}`;
  const headers = { 'content-type': 'application/json' };
  const write = async (key, value) => {
    const options = { method: 'PUT', agent, auth, headers, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const response = await new Promise((resolve, reject) => {
      const request = protocol.request(`${endpoints}/v1/kv/${key}`, options, resolve);
      request.on('error', reject).end(JSON.stringify({ value }));
    });
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body.trim()}`);
  };
  const name = keepAlive ? 'HTTP, kept connection' : 'HTTP, new connections';
  return { name, write, close: () => agent.destroy() };
}
