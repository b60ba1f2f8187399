import { AsyncLocalStorage } from 'node:async_hooks';

import { connect, type Client } from '@seaworthy/client';
import type { Address, Warning } from '@seaworthy/replica/internal';
import { freePort, until } from '@seaworthy/test-support';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import { putRequest } from '../../api/etcd/messages.ts';
import { startServer } from '../../server/kv-server.ts';
import type { AuditRecord } from '../../service/auth/audit.ts';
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

describe('a write that returns a stored value is also a read', () => {
  const [key, encoded] = ['secret/a', base64('secret/a')];
  const refusal = async (response: Promise<Response>): Promise<never> => {
    const { status } = await response;
    throw Object.assign(new Error('over HTTP'), { code: status === 403 ? 'refused' : status });
  };

  it.each<[string, () => Promise<unknown>]>([
    ['an empty append', () => kv.transaction({ then: [{ append: key, value: '', previous: true }] })],
    ['a nested deletion', () => kv.transaction({ then: [{ then: [{ delete: key, previous: true }] }] })],
    ['an increment', () => kv.increment(key, 0)],
    ['a failed cas', () => kv.cas(key, 'guess', '2')],
    [
      'a put over HTTP',
      () => refusal(http('POST', '/v1/txn', { then: [{ put: key, value: '', previous: true }] })),
    ],
    [
      "etcd's put",
      () => refusal(http('POST', '/v3/kv/put', { key: encoded, ignore_value: true, prev_kv: true })),
    ],
    ["etcd's deletion", () => refusal(http('POST', '/v3/kv/deleterange', { key: encoded, prev_kv: true }))],
  ])('%s', async (_, read) => {
    current = (call, next) =>
      call.operations.some((each) => each.name === 'get' && each.key === key) ? call.refuse('no') : next();
    await kv.put(key, '1');
    await expect(read()).rejects.toMatchObject({ code: 'refused' });
  });

  it('keeps the name and the keys of the write', async () => {
    await kv.increment('counter');
    const operations = [{ name: 'increment', by: 1 }, { name: 'get' }];
    expect(calls).toMatchObject([{ name: 'increment', keys: ['counter'], operations }]);
  });
});

it('a server interceptor sees the keys that a call lists or deletes through their lease', async () => {
  const [{ lease } = {}] = await sendLines(lines, [{ op: 'grant', ttlMs: 60_000 }]);
  await sendLines(lines, [{ op: 'put', key: 'leased', value: '1', lease }]);
  calls = [];
  await sendLines(lines, [
    { op: 'lease', lease, keys: true },
    { op: 'revoke', lease },
  ]);
  expect(calls).toMatchObject([
    { name: 'lease', keys: ['leased'], operations: [{ lease }, { name: 'get', key: 'leased' }] },
    { name: 'revoke', keys: ['leased'], operations: [{ lease }, { name: 'delete', key: 'leased' }] },
  ]);
});

it.each([
  ['delete', 'DELETE', ''],
  ['get', 'GET', '?keys=true'],
])(
  'a key that joins a lease while the interceptors decide does not escape a rule on %s',
  async (name, method, query) => {
    const { lease } = (await (await http('POST', '/v1/leases', { ttlMs: 60_000 })).json()) as {
      lease: number;
    };
    const key = `late/${name}`;
    current = async (call, next) => {
      if (call.operations.some((operation) => operation.name === name && operation.key === key))
        call.refuse('no');
      if (call.name !== 'put') await http('PUT', `/v1/kv/${key}?lease=${lease}`, { value: '1' });
      return await next();
    };
    const send = async (): Promise<unknown> =>
      await (await http(method, `/v1/leases/${lease}${query}`)).json();
    expect([await send(), await send()]).toMatchObject([{ code: 'busy' }, { code: 'refused' }]);
  },
);

it('a server interceptor learns whether the conditions of a call held, in every API', async () => {
  const { revision } = await kv.put('guarded', 'a');
  const held: boolean[] = [];
  current = async (_, next) => held.push((await next()).succeeded);
  const putIfMatch = (tags: string): Promise<unknown> => {
    const headers = { 'content-type': 'application/octet-stream', 'if-match': tags };
    return fetch(`${server.clientUrl}/v1/kv/guarded`, { method: 'PUT', headers, body: 'a' });
  };
  for (const tags of [`"${revision + 1}"`, `"${revision + 1}", "${revision}"`]) await putIfMatch(tags);
  for (const expected of ['b', 'a']) await kv.cas('guarded', expected, 'a');
  for (const value of [base64('b'), base64('a')])
    await http('POST', '/v3/kv/txn', { compare: [{ key: base64('guarded'), target: 'VALUE', value }] });
  await kv.delete('missing');
  expect(held).toEqual([false, true, false, true, false, true, true]);
});

describe("a call of etcd's API with several steps", () => {
  it.each(['lock/lock', 'election/campaign'])('%s is decided once, before its first step', async (route) => {
    const request = { name: base64(route) };
    const leases = await kv.leases();
    current = (call, next) => (call.operations.some(({ end }) => end) ? call.refuse('no ranges') : next());
    expect((await http('POST', `/v3/${route}`, request)).status).toBe(403);
    current = pass;
    expect([await kv.count({ prefix: route }), await kv.leases()]).toEqual([0, leases]);
    calls = [];
    expect((await http('POST', `/v3/${route}`, request)).status).toBe(200);
    expect(calls).toMatchObject([{ operations: [{ name: 'grant' }, { name: 'put' }, { name: 'get' }] }]);
  });

  it('a long range is shown once, with its result', async () => {
    for (const key of 'abc') await kv.put(`long/${key}`, new Uint8Array(700_000));
    const { revision } = await kv.put('long/d', '');
    const results: unknown[] = [];
    current = async (_, next) => results.push(await next());
    const range = { key: base64('long/'), range_end: base64('long0') };
    await (await http('POST', '/v3/kv/range', range)).text();
    await (await http('POST', '/v3/kv/txn', { success: [{ request_range: range }] })).text();
    expect(results).toEqual(Array(2).fill({ revision, succeeded: true }));
  });

  it.each(['watch', 'get'])('Observe is refused by a rule about %s', async (name) => {
    await kv.put('observed/1', 'leader');
    current = (call, next) => (call.name === name ? call.refuse('not that') : next());
    const response = await http('POST', '/v3/election/observe', { name: base64('observed') });
    expect(await firstChunk(response)).toContain('not that');
  });
});

it('a decision that takes too long is an error that clients retry, in every API', async () => {
  const slowOnce = new Set(['native', 'watched', 'http', 'lines', 'grpc', 'json', 'stream']);
  current = (call, next) => (slowOnce.delete(call.keys[0] ?? '') ? never() : next());
  const message = putRequest.encodeFramed({ key: Buffer.from('grpc') });
  const json = async (response: Promise<Response>): Promise<unknown> => await (await response).json();
  const answers = await Promise.all([
    kv.append('native', 'once'),
    kv.watch({ key: 'watched' }).ready().then(Boolean),
    json(http('GET', '/v1/kv/http')),
    sendLines(lines, [{ op: 'get', key: 'lines' }]),
    grpcStatus(server.clientUrl, '/etcdserverpb.KV/Put', message),
    json(http('POST', '/v3/kv/txn', { success: [{ request_put: { key: base64('json') } }] })),
    http('POST', '/v3/watch', { create_request: { key: base64('stream') } }).then(firstChunk),
  ]);
  const [busy, unavailable] = [{ code: 'busy', retryable: true }, 14];
  const failedStream = expect.stringMatching(/code":14/) as string;
  expect(answers).toMatchObject([{}, true, busy, [busy], unavailable, { code: unavailable }, failedStream]);
  expect((await kv.get('native'))?.text).toBe('once');
  expect(warnings.map(({ code }) => code)).toEqual(Array(7).fill('interceptor_failed'));
  expect(server.service.inFlight).toBe(0);
});

it('a server interceptor never begins in the context that one has set for another request', async () => {
  const storage = new AsyncLocalStorage<string>();
  const inherited: unknown[] = [];
  current = (call, next) => {
    inherited.push(storage.getStore());
    storage.enterWith(call.keys.join());
    return next();
  };
  await Promise.all([...'abcd'].map((key) => kv.put(key, '1')));
  storage.disable();
  expect(inherited).toEqual(Array(4).fill(undefined));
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

  it.each([{}, { since: 1 }, { initial: true }])('is not ready if it is refused: %o', async (options) => {
    current = (call, next) => (call.name === 'watch' ? call.refuse('no watch') : next());
    await expect(kv.watch({ key: 'w', ...options }).ready()).rejects.toMatchObject(REFUSED);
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

it('a rule about removing members also stops a replacement', async () => {
  current = (call, next) => (call.name === 'member-remove' ? call.refuse(`${call.subject} stays`) : next());
  await expect(kv.members.replace('n1', '127.0.0.1:1')).rejects.toMatchObject(REFUSED);
  expect(calls).toMatchObject([{ name: 'member-add' }, { name: 'member-remove', subject: 'n1' }]);
});

it("interceptors and the audit log name a new token's user, and the log marks a failed cas", async () => {
  const subjects: unknown[] = [];
  const records: AuditRecord[] = [];
  const alone = await startAlone({
    interceptors: [(call, next) => subjects.push(call.subject) && next()],
    audit: { write: (record) => records.push(record) },
  });
  onTestFinished(() => alone.end());
  await using client = await connect({ endpoints: alone.clientUrl, timeoutMs: 60_000 });
  await client.access.setUser('ann', { roles: [] });
  const { id } = await client.access.createToken('ann');
  expect([subjects.at(-1), records.at(-1)?.parts]).toEqual([
    'ann',
    [{ do: 'add-token', name: id, user: 'ann' }],
  ]);
  for (const expected of ['other', null]) await client.cas('k', expected, '1');
  expect(records.slice(-2).map(({ succeeded }) => succeeded)).toEqual([false, undefined]);
});

describe('a faulty interceptor', () => {
  const fault = (): never => {
    throw new Error('secret');
  };

  it.each<[string, ServerInterceptor]>([
    ['throws', fault],
    ['rejects', () => Promise.resolve().then(fault)],
    ['returns before it calls next', (_, next) => void setImmediate(() => void next())],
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

it('a pipelined read of the line protocol does not overtake an earlier one', async () => {
  await kv.put('ordered', 'old');
  const allow: (() => void)[] = [];
  current = (call, next) =>
    call.name === 'get' ? new Promise<void>((resolve) => allow.push(resolve)).then(next) : next();
  const answers = sendLines(lines, Array(2).fill({ op: 'get', key: 'ordered' }) as object[]);
  await until('both reads to wait', () => allow.length === 2);
  allow[1]?.();
  await kv.put('ordered', 'new');
  allow[0]?.();
  expect(await answers).toMatchObject([{ value: 'new' }, { value: 'new' }]);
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
