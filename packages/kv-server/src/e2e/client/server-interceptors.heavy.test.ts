import { connect, type Client } from '@seaworthy/client';
import type { Address, Warning } from '@seaworthy/replica/internal';
import { freePort, until } from '@seaworthy/test-support';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import { putRequest } from '../../api/etcd/messages.ts';
import { startServer } from '../../server/kv-server.ts';
import type { ServerCall, ServerInterceptor } from '../../service/intercept/interceptor.ts';
import { grpcStatus, sendLines } from '../../testing/raw-clients.ts';
import { SECRET, ServerCluster, startAlone } from '../../testing/server-cluster.ts';

const pass: ServerInterceptor = (_, next) => next();
const never = (): Promise<never> => new Promise(() => undefined);
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const REFUSED = { code: 'refused', outcome: 'none', retryable: false };

let server: Awaited<ReturnType<typeof startAlone>>;
let kv: Client;
let lines: Address;
let current = pass;
let calls: ServerCall[] = [];
let warnings: Warning[] = [];

function http(method: string, path: string, body?: unknown, url = server.clientUrl): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  return fetch(`${url}${path}`, { method, headers, body: body === undefined ? null : JSON.stringify(body) });
}

async function firstChunk(response: Response): Promise<string> {
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) return Buffer.from(chunk).toString();
  return '';
}

beforeAll(async () => {
  lines = { host: '127.0.0.1', port: await freePort() };
  const record: ServerInterceptor = (call, next) => calls.push(call) && next();
  server = await startAlone({
    listenLines: lines,
    interceptors: [record, (call, next) => current(call, next)],
    onWarning: (warning) => warnings.push(warning),
  });
  kv = await connect({ endpoints: server.clientUrl, timeoutMs: 60_000 });
  await kv.leases();
});

beforeEach(() => {
  [current, calls, warnings] = [pass, [], []];
});

afterAll(async () => {
  await kv.close();
  await server.end();
});

describe('a server interceptor that checks values', () => {
  const [key, bad] = ['config/a', 'not json'];
  const put = { key: base64(key), value: base64(bad) };
  const nested = { if: [{ of: key, exists: true }], else: [{ then: [{ put: key, value: bad }] }] };

  beforeEach(() => {
    current = async (call, next) => {
      await Promise.resolve();
      if (call.operations.some(({ value }) => Buffer.from(value ?? []).toString() === bad)) call.refuse('no');
      return await next();
    };
  });

  it.each<[string, () => Promise<unknown>]>([
    ['put', () => kv.put(key, bad)],
    ['put with a TTL', () => kv.put(key, bad, { ttlMs: 60_000 })],
    ['append', () => kv.append(key, bad)],
    ['cas', () => kv.cas(key, null, bad)],
    ['putMany', () => kv.putMany({ other: '1', [key]: bad })],
    ['a nested transaction', () => kv.transaction(nested)],
    ['a transaction function', () => kv.transaction((tx) => tx.put(key, bad))],
    ['an election', () => kv.election('config').campaign(bad)],
    ['a registration', () => kv.register(key, bad)],
  ])('refuses a write from the client library, which does not retry: %s', async (_, write) => {
    await expect(write()).rejects.toMatchObject({ ...REFUSED, message: 'no' });
    expect(calls.filter(({ operations }) => operations.some(({ value }) => value))).toHaveLength(1);
    expect(await kv.count({ prefix: 'config' })).toBe(0);
    expect(warnings).toEqual([]);
  });

  it.each<[string, string, object]>([
    ['PUT', '/v1/kv/config/a', { value: bad }],
    ['POST', '/v1/txn', nested],
    ['POST', '/v3/kv/put', put],
    ['POST', '/v3/kv/txn', { failure: [{ request_txn: { success: [{ request_put: put }] } }] }],
    ['POST', '/v3/election/campaign', { name: base64('config'), value: put.value }],
  ])('refuses %s %s', async (method, path, body) => {
    const response = await http(method, path, body);
    expect([response.status, await response.text()]).toEqual([403, expect.stringContaining('refused')]);
    expect(await kv.count({ prefix: 'config' })).toBe(0);
  });

  it('refuses a put over gRPC', async () => {
    const message = putRequest.encodeFramed({ key: Buffer.from(key), value: Buffer.from(bad) });
    expect(await grpcStatus(server.clientUrl, '/etcdserverpb.KV/Put', message)).toBe(7);
    expect(calls).toMatchObject([{ name: 'put', keys: [key], caller: { api: 'grpc', user: null } }]);
  });

  it('refuses one request of the line protocol, and lets the next one through', async () => {
    const requests = [bad, '1'].map((value) => ({ op: 'append', key: 'line', value }));
    expect(await sendLines(lines, requests)).toMatchObject([{ code: 'refused', retryable: false }, {}]);
    expect((await kv.get('line'))?.text).toBe('1');
  });
});

it('a server interceptor sees a put that keeps the old value as a "touch" operation', async () => {
  await kv.put('kept', '1');
  await http('POST', '/v3/kv/put', { key: base64('kept'), ignore_value: true });
  expect(calls.at(-1)?.operations).toMatchObject([{ name: 'touch', key: 'kept', value: undefined }]);
});

it('a server interceptor cannot change what is written, or what the next interceptor sees', async () => {
  current = (call, next) => {
    for (const { value, keyBytes } of call.operations)
      for (const bytes of [value, keyBytes]) bytes?.fill(120);
    return next();
  };
  await kv.put('same', 'value');
  expect(calls[0]?.operations[0]?.value).toEqual(new TextEncoder().encode('value'));
  expect((await kv.get('same'))?.text).toBe('value');
});

describe('the start of a watch', () => {
  const create = { create_request: { key: base64('w') } };

  it('can be refused by an interceptor in every API', async () => {
    current = async (call) => call.refuse(await Promise.resolve('no watch'));
    await expect(kv.watch({ key: 'w' })[Symbol.asyncIterator]().next()).rejects.toMatchObject(REFUSED);
    expect((await http('GET', '/v1/watch?key=w')).status).toBe(403);
    expect(await sendLines(lines, [{ op: 'watch', key: 'w' }])).toMatchObject([{ code: 'refused' }]);
    expect(await firstChunk(await http('POST', '/v3/watch', create))).toMatch(/"canceled":true.*no watch/);
    expect(calls.map(({ name, keys }) => `${name} ${keys.join()}`)).toEqual(Array(4).fill('watch w'));
  });

  it('is shown to interceptors once, however often the server polls for changes', async () => {
    const response = await http('GET', '/v1/watch?key=polled');
    const reader = (response.body as ReadableStream<Uint8Array>).getReader();
    for (const value of ['first', 'second']) {
      await kv.put('polled', value);
      for (let text = ''; !text.includes(value);)
        text += Buffer.from((await reader.read()).value ?? []).toString();
    }
    await reader.cancel();
    expect(calls.map(({ name }) => name)).toEqual(['watch', 'put', 'put']);
  });
});

it('a server interceptor sees administrative changes, and can refuse them', async () => {
  current = (call) => call.refuse('frozen');
  await expect(kv.access.setUser('ann', { roles: [] })).rejects.toMatchObject(REFUSED);
  await expect(kv.members.remove('n9')).rejects.toMatchObject(REFUSED);
  expect((await http('POST', '/v1/backups', {})).status).toBe(403);
  expect((await http('POST', '/v3/auth/role/add', { name: 'r' })).status).toBe(403);
  expect((await http('POST', '/v3/cluster/member/add', { peerURLs: ['http://127.0.0.1:1'] })).status).toBe(
    403,
  );
  expect(calls.map(({ name, subject }) => [name, subject])).toEqual([
    ['set-user', 'ann'],
    ['member-remove', 'n9'],
    ['backup', undefined],
    ['set-role', 'r'],
    ['member-add', '127.0.0.1:1'],
  ]);
});

describe('a faulty interceptor', () => {
  const fault = (): never => {
    throw new Error('secret');
  };

  it.each<[string, ServerInterceptor]>([
    ['throws', fault],
    ['rejects', () => Promise.resolve().then(fault)],
    ['returns before it calls next', (_, next) => void setImmediate(() => void next())],
    ['hangs', never],
  ])('fails only its own request if it %s', async (name, faulty) => {
    current = (call, next) => (call.keys[0] === `bad ${name}` ? faulty : pass)(call, next);
    const [failed, later] = await Promise.allSettled([kv.put(`bad ${name}`, '1'), kv.put(name, '1')]);
    expect([failed, later]).toMatchObject([{ reason: REFUSED }, { status: 'fulfilled' }]);
    expect(failed).not.toMatchObject({ reason: { message: expect.stringContaining('secret') as string } });
    expect(warnings).toMatchObject([{ code: 'interceptor_failed' }]);
    expect(await kv.count({ prefix: 'bad' })).toBe(0);
    expect(server.service.inFlight).toBe(0);
  });

  it.each<[string, ServerInterceptor]>([
    ['throws', (_, next) => next().then(fault)],
    ['refuses', (call, next) => next().then(() => call.refuse('late'))],
    ['calls next again', (_, next) => next().then(next)],
    ['hangs', (_, next) => next().then(never)],
  ])('does not change the answer if it %s after the write', async (name, faulty) => {
    current = faulty;
    await kv.append(`after ${name}`, 'x');
    current = pass;
    expect((await kv.get(`after ${name}`))?.text).toBe('x');
  });
});

describe('pipelined writes', () => {
  const values = [...'abcdefgh'];

  it.each<[string, (key: string) => Promise<unknown>]>([
    ['native', (key) => Promise.all(values.map((value) => kv.append(key, value)))],
    [
      'line',
      (key) =>
        sendLines(
          lines,
          values.map((value) => ({ op: 'append', key, value })),
        ),
    ],
  ])('keep their order even if an interceptor approves them in reverse (%s protocol)', async (key, write) => {
    const waiting: (() => void)[] = [];
    current = (_, next) => new Promise<void>((resolve) => waiting.push(resolve)).then(next);
    const written = write(key.toUpperCase());
    await until('all writes to wait', () => waiting.length === values.length);
    expect(server.service.inFlight).toBe(values.length);
    current = pass;
    for (const allow of waiting.reverse()) await new Promise((resolve) => setImmediate(resolve)).then(allow);
    await written;
    expect((await kv.get(key.toUpperCase()))?.text).toBe(values.join(''));
  });

  it('all complete if an interceptor lets only one of them run at a time', async () => {
    let last: Promise<unknown> = Promise.resolve();
    current = (_, next) => (last = last.then(next));
    await Promise.all(values.map((value) => kv.append('one', value)));
    expect((await kv.get('one'))?.text).toBe(values.join(''));
  });
});

it('interceptors run only on the node that receives a write, and see the user', async () => {
  const cluster = await ServerCluster.create();
  onTestFinished(() => cluster.close());
  const seen: string[] = [];
  await cluster.setMembers('n1', 'n2', 'n3');
  const start = async (name: string): Promise<void> => {
    const note: ServerInterceptor = async ({ caller, keys }, next) => {
      await next();
      seen.push(`${name} ${caller.user} ${keys.join()}`);
    };
    const options = {
      interceptors: [note],
      secret: SECRET,
      rootPassword: 'correct horse',
      electionTimeoutMs: 1000,
    };
    await (await cluster.start(name, options)).ready();
  };
  await Promise.all(['n1', 'n2', 'n3'].map(start));
  const leader = await cluster.leader();
  const [name, follower] = [...cluster.servers].find(([, each]) => each !== leader) ?? [];
  const put = async (password: string, isForwarded: boolean): Promise<number> => {
    const authorization = `Basic ${base64(`root:${password}`)}`;
    const headers = {
      authorization,
      'content-type': 'application/json',
      'seaworthy-pass-on': String(isForwarded),
    };
    const request = { method: 'PUT', headers, body: '{"value":"1"}', redirect: 'manual' } as const;
    return (await fetch(`${follower?.clientUrl}/v1/kv/k`, request)).status;
  };
  await until('a forwarded write', async () => (await put('correct horse', true)) === 200);
  expect([await put('correct horse', false), await put('wrong', true)]).toEqual([307, 401]);
  expect(seen).toEqual([`${name} root k`]);
});

it('a stopping server answers a request that is waiting for an interceptor', async () => {
  const alone = await startAlone({ interceptors: [never] });
  onTestFinished(() => alone.end());
  const response = http('PUT', '/v1/kv/k', { value: '1' }, alone.clientUrl);
  await until('the write to wait', () => alone.service.inFlight === 1);
  alone.service.refuseNew();
  expect(await (await response).json()).toMatchObject({ code: 'shutting_down' });
});

it.each([[pass], [null], [[1]], [Array(1)]])(
  'startServer refuses %o as its interceptors',
  async (interceptors) => {
    const options = { nodeId: 'n1', dataDirectory: 'unused', interceptors: interceptors as never };
    await expect(startServer(options)).rejects.toMatchObject({ code: 'invalid_argument' });
  },
);
