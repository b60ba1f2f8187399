import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { afterAll, beforeAll, expect, it } from 'vitest';

import { startAlone } from '../testing/server-cluster.ts';

let server: Awaited<ReturnType<typeof startAlone>>;
const agent = new Agent({ keepAlive: true, maxSockets: 1 });

beforeAll(async () => {
  server = await startAlone();
});

afterAll(async () => {
  agent.destroy();
  await server.end();
});

async function ask(method: string, path: string, headers = {}, body = ''): Promise<[number, string]> {
  const asked = request(server.clientUrl + path, { method, headers, agent }).end(body);
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  return [response.statusCode ?? 0, await text(response)];
}

it.each(['', 'P', 'PRI', 'GET /'])(
  'the server survives a connection that is reset after sending "%s"',
  async (said) => {
    const socket = connect(Number(new URL(server.clientUrl).port), '127.0.0.1');
    await once(socket, 'connect');
    socket.write(said);
    await ask('GET', '/v1/status');
    await once(socket.resetAndDestroy(), 'close');
    expect((await ask('GET', '/v1/status'))[0]).toBe(200);
  },
);

it('the server answers in HTTP/1.1 when a client offers an upgrade to HTTP/2, as Java does', async () => {
  const type = 'application/octet-stream';
  const headers = {
    connection: 'Upgrade, HTTP2-Settings',
    upgrade: 'h2c',
    'content-type': type,
    accept: type,
  };
  for (const value of ['short', 'x'.repeat(500_000)]) {
    expect((await ask('PUT', '/v1/kv/a', headers, value))[0]).toBe(200);
    expect((await ask('GET', '/v1/kv/a', headers))[1] === value).toBe(true);
  }
});

it('the server refuses forms from pages of other origins, but accepts similar requests', async () => {
  const form = { origin: 'http://other.example', 'content-type': 'text/plain' };
  const put = async (headers: object): Promise<number> =>
    (await ask('POST', '/v3/kv/put', { ...form, ...headers }, '{"key":"YQ=="}'))[0];
  expect(await put({})).toBe(403);
  expect(await put({ origin: server.clientUrl })).toBe(200);
  expect(await put({ 'sec-fetch-site': 'same-origin' })).toBe(200);
  expect(await put({ 'content-type': 'application/json' })).toBe(200);
  expect((await ask('POST', '/v1/sessions', form))[0]).toBeLessThan(300);
});
