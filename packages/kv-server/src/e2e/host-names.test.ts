import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';

import { freePort } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';

import { HostCheck } from '../api/shared/host-check.ts';
import { GRPC } from '../api/grpc/status.ts';
import { grpcStatus } from '../testing/raw-clients.ts';
import { startAlone } from '../testing/server-cluster.ts';

const FOREIGN = 'page.example.com:7400';
const UPGRADE = { connection: 'upgrade', upgrade: 'websocket' };

let server: Awaited<ReturnType<typeof startAlone>>;
let healthUrl: string;

beforeAll(async () => {
  const port = await freePort();
  healthUrl = `http://127.0.0.1:${port}`;
  server = await startAlone({ listenHealth: { host: '127.0.0.1', port } });
});
afterAll(() => server.end());

async function ask(url: string, headers: Readonly<Record<string, string>>): Promise<string> {
  const [response] = (await once(get(url, { headers, agent: false }), 'response')) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

it.each<[string, object]>([
  ['/v1/kv', { 'user-agent': 'app' }],
  ['/v1/kv', { 'sec-fetch-site': 'same-origin' }],
  ['/v3/kv/range', {}],
  ['/metrics', {}],
  ['/', {}],
  ['/', UPGRADE],
  ['/v1/live', UPGRADE],
])('a server on loopback refuses %s with %j under a public host name', async (path, headers) => {
  expect(await ask(server.clientUrl + path, { ...headers, host: FOREIGN })).toMatch(/^403 .*--allowed-hosts/);
});

it('the health port checks the host name too', async () => {
  expect(await ask(`${healthUrl}/metrics`, { host: FOREIGN })).toMatch(/^403 /);
  expect(await ask(`${healthUrl}/metrics`, { host: 'localhost' })).toMatch(/^200 /);
});

it.each([
  [FOREIGN, GRPC.permissionDenied],
  ['localhost:7400', GRPC.ok],
  ['127.0.0.1:7400,127.0.0.1:7401', GRPC.ok],
])('a gRPC call with the authority %s ends with the status %i', async (authority, status) => {
  const empty = new Uint8Array(5);
  const path = '/etcdserverpb.Maintenance/Status';
  expect(await grpcStatus(server.clientUrl, path, empty, { ':authority': authority })).toBe(status);
});

it('a starting node cannot know yet whether access control is on, so its refusal is temporary', async () => {
  const isCurrent = vi.spyOn(server.service, 'isCurrent', 'get').mockReturnValue(false);
  onTestFinished(() => isCurrent.mockRestore());
  for (const headers of [{}, UPGRADE])
    expect(await ask(`${server.clientUrl}/v1/status`, { ...headers, host: FOREIGN })).toMatch(/^503 /);
  const path = '/etcdserverpb.Maintenance/Status';
  const status = await grpcStatus(server.clientUrl, path, new Uint8Array(5), { ':authority': FOREIGN });
  expect(status).toBe(GRPC.unavailable);
});

it('with access control, a program may use any host name', async () => {
  const guarded = await startAlone({ rootPassword: 'a long password' });
  onTestFinished(() => guarded.end());
  expect(await ask(`${guarded.clientUrl}/livez`, { host: FOREIGN })).toMatch(/^200 /);
});

it.each<[string, boolean, object, string[]]>([
  ['through a forwarded port', true, { localAddress: '::ffff:127.0.0.1' }, []],
  ['over a trusted network', false, { localAddress: '10.0.0.1' }, []],
  ['in a container that lists its names', true, { localAddress: '172.18.0.2' }, ['localhost']],
  ['if the name is listed', false, { localAddress: '::1' }, ['*.example.com']],
  ['if all names are allowed', false, { localAddress: '::1' }, ['*']],
  ['over TLS', false, { localAddress: '::1', encrypted: true }, []],
])('without access control, a public host name %s is refused: %s', (_, isRefused, socket, allowedHosts) => {
  const hosts = new HostCheck({ allowedHosts, isAccessControlOn: () => false });
  expect(hosts.refuses(socket as Socket, FOREIGN)).toBe(isRefused);
});
