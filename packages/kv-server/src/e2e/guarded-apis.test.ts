import { connect } from 'node:net';

import {
  decodeItems,
  decodeReply,
  encodeCommand,
  encodeItems,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
  type Request as Command,
} from '@seaworthy/client/wire';
import { freePort, until } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { LINE_OPERATIONS } from '../api/lines/line-operations.ts';
import type { KvServer } from '../server/kv-server.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

/** The routes that need no authentication; they reveal no keys or values. */
const OPEN = [
  'get /livez',
  'get /readyz',
  'get /metrics',
  'get /openapi.json',
  'get /v1/status',
  'get /v1/members',
  'get /v1/members/{id}/status',
  'get /v1/access',
];
const ROOT = { authorization: `Basic ${Buffer.from('root:correct horse').toString('base64')}` };

let cluster: ServerCluster;
let server: KvServer;
let lines: { host: string; port: number };

const call = (method: string, path: string, body?: unknown, headers = {}): Promise<Response> =>
  fetch(`${server.clientUrl}${path}`, {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });

beforeAll(async () => {
  cluster = await ServerCluster.create();
  const port = await freePort();
  lines = { host: '127.0.0.1', port };
  server = await cluster.start('n1', { listenLines: lines });
  await server.ready();
  const user = { name: 'root', password: 'correct horse', roles: ['root'] };
  await until(
    'the user root to be created',
    async () => (await call('POST', '/v1/users', user)).status !== 503,
  );
  expect((await call('POST', '/v1/access', { enabled: true })).status).toBe(200);
});

afterAll(async () => {
  await cluster.close();
});

it('the server requires authentication on every HTTP route except the public ones', async () => {
  const { paths } = (await (await call('GET', '/openapi.json')).json()) as {
    paths: Record<string, Record<string, unknown>>;
  };
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => [method, path] as const),
  );
  expect(routes.length).toBeGreaterThan(30);
  const bodies: Record<string, unknown> = {
    '/v1/txn': { then: [{ put: 'a', value: '1' }] },
    '/v1/kv/{key}': { value: '1' },
    '/v1/kv/{key}/append': { value: '1' },
    '/v1/kv/{key}/cas': { expected: null, value: '1' },
    '/v1/kv/{key}/increment': {},
    '/v1/compact': { revision: 1 },
    '/v1/leases': { ttlMs: 1_000 },
    '/v1/members': { address: '127.0.0.1:1' },
    '/v1/access': { enabled: false },
    '/v1/users': { name: 'x' },
    '/v1/roles': { name: 'x', permissions: [] },
    '/v1/tokens': { user: 'root' },
  };
  const found: string[] = [];
  for (const [method, path] of routes) {
    const isRange = path === '/v1/kv' && method === 'delete';
    const url = `${path.replaceAll(/\{\w+\}/g, '1')}${isRange ? '?prefix=a' : ''}`;
    const body = method === 'get' || method === 'delete' ? undefined : (bodies[path] ?? {});
    const response = await call(method.toUpperCase(), url, body);
    // An unread body would keep its connection open.
    await response.body?.cancel();
    if (response.status !== 401) found.push(`${method} ${path}`);
  }
  expect(found.sort()).toEqual([...OPEN].sort());
  expect((await call('GET', '/v1/kv', undefined, ROOT)).status).toBe(200);
});

it('the server requires authentication for every operation of the line protocol', async () => {
  const given: Record<string, object> = {
    put: { value: '1' },
    append: { value: '1' },
    cas: { expected: null, value: '1' },
    txn: { then: [{ get: 'a' }] },
    grant: { ttlMs: 1_000 },
    renew: { lease: 1 },
    revoke: { lease: 1 },
    lease: { lease: 1 },
    compact: { revision: 1 },
    login: { token: 'a.b' },
  };
  const keyless = ['list', 'count', 'txn', 'grant', 'renew', 'revoke', 'lease', 'leases', 'compact', 'login'];
  const operations = [...LINE_OPERATIONS.keys()].filter((op) => op !== 'unwatch');
  const socket = connect(lines);
  for (const op of operations)
    socket.write(`${JSON.stringify({ op, ...(keyless.includes(op) ? {} : { key: 'a' }), ...given[op] })}\n`);
  socket.end();
  const answers = Buffer.concat((await socket.toArray()) as Buffer[])
    .toString()
    .trim()
    .split('\n');
  const codes = answers.map((line) => (JSON.parse(line) as { code?: string }).code);
  expect(Object.fromEntries(operations.map((op, at) => [op, codes[at]]))).toEqual(
    Object.fromEntries(operations.map((op) => [op, 'unauthenticated'])),
  );
});

it.each([
  ['no credentials', {}, 'unauthenticated'],
  ['a user with the wrong password', { authorization: 'Basic cm9vdDp4' }, 'unauthenticated'],
  ['a user', ROOT, 'ok'],
])('the server authenticates a WebSocket connection: %s', async (_, headers, expected) => {
  const url = `${server.clientUrl.replace('http', 'ws')}${NATIVE_PATH}`;
  const socket = new WebSocket(url, NATIVE_PROTOCOL, { headers });
  const frames: Buffer[] = [];
  const arrived = new Promise<void>((resolve) => {
    socket.on('message', (data: Buffer) => {
      frames.push(data);
      if (frames.length === 1) {
        const command: Command = { op: 'put', key: Buffer.from('a'), value: Buffer.from('1') };
        socket.send(encodeItems(FRAME_REQUESTS, [{ id: 1, bytes: encodeCommand(command) }]));
      } else resolve();
    });
  });
  await arrived;
  socket.terminate();
  const [item] = decodeItems(new Uint8Array(frames[1] as Buffer));
  const reply = decodeReply(item?.bytes ?? new Uint8Array(0));
  expect(reply.ok ? 'ok' : reply.refusal.code).toBe(expected);
});
