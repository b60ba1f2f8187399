import { createClient, type Client, type ClientInterceptor } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';

import type { ServerInterceptor } from '../../service/intercept/interceptor.ts';
import { startTestCluster, type TestCluster } from '../../test-cluster/index.ts';

const pass: ClientInterceptor = (_, next) => next();
const never = (): Promise<never> => new Promise(() => undefined);
const fault = (): never => {
  throw new Error('fault');
};

let cluster: TestCluster;
let kv: Client;
let current = pass;
let onServer: ServerInterceptor;
let seen: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster({ server: { interceptors: [(call, next) => onServer(call, next)] } });
  const record: ClientInterceptor = ({ name, keys }, next) => seen.push([name, ...keys].join(' ')) && next();
  kv = await cluster.connect({
    interceptors: [record, (call, next) => current(call, next)],
    timeoutMs: 60_000,
  });
});

beforeEach(() => {
  [current, seen, onServer] = [pass, [], (_, next) => next()];
});

afterAll(() => cluster[Symbol.asyncDispose]());

const typed = (): ReturnType<typeof kv.scope<number, number>> => kv.scope('t/', { schema: z.number() });

const CALLS: [string, () => Promise<unknown>][] = [
  ['get k', () => kv.get('k')],
  ['put k', () => kv.put('k', '1', { ttlMs: 60_000 })],
  ['append a/b/k', () => kv.scope('a/').scope('b/').append('k', '1')],
  ['increment a/b/n', () => kv.scope('a/').scope('b/').increment('n')],
  ['getMany a b', () => kv.getMany(new Set(['a', 'b']).values())],
  ['putMany s/a', () => kv.scope('s/').putMany(new Map([['a', '1']]))],
  ['deleteRange s/', () => kv.scope('s/').deleteRange({ prefix: '' })],
  ['list a/', () => kv.list({ prefix: 'a/' }).next()],
  ['watch s/w', () => kv.scope('s/').watch({ key: 'w' }).ready()],
  [
    'transaction a b',
    () => kv.transaction({ if: [{ of: 'a', exists: true }], else: [{ then: [{ delete: 'b' }] }] }),
  ],
  ['lease', () => kv.lease().then((lease) => lease.release())],
  ['withLock s/l', () => kv.scope('s/').withLock('l', () => 1)],
  [
    'election.campaign e',
    () =>
      kv
        .election('e')
        .campaign()
        .then((led) => led.resign()),
  ],
  ['semaphore.withPermit p', () => kv.semaphore('p', { permits: 1 }).withPermit(() => 1)],
  ['put t/k', () => typed().put('k', 1)],
  [
    'mirror t/',
    () =>
      typed()
        .mirror()
        .then((mirror) => mirror.close()),
  ],
  ['members.list', () => kv.members.list()],
  ['access.roles', () => kv.access.roles()],
];

it.each(CALLS)('a client interceptor sees "%s" once, and can refuse it', async (shown, call) => {
  current = (_, next) => Promise.resolve().then(next);
  await call();
  expect(seen).toEqual([shown]);
  current = ({ refuse }) => refuse('no');
  await expect(call()).rejects.toMatchObject({ code: 'refused', message: 'no', outcome: 'none' });
});

it('a client interceptor sees the result or the error of a call', async () => {
  const outcomes: unknown[] = [];
  current = async (_, next) => outcomes.push(await next().catch((error: unknown) => error));
  const result = await kv.put('text', 'x');
  const error: unknown = await kv.increment('text').catch((thrown: unknown) => thrown);
  expect(outcomes).toEqual([result, error]);
  expect(error).toMatchObject({ code: 'not_a_number' });
});

it('a client interceptor sees a transaction function once, and the reads and commit of every attempt', async () => {
  let runs = 0;
  await kv.transaction(async (tx) => {
    await tx.get('read');
    if (runs++ === 0) await cluster.client.put('read', '1');
    tx.put('written', '1');
  });
  const attempt = ['transaction.read read', 'transaction.commit read written'];
  expect(seen).toEqual(['transaction', ...attempt, ...attempt]);
});

it('a write that was applied succeeds even if the server refuses its retry', async () => {
  onServer = (_, next) => {
    onServer = ({ refuse }) => refuse('no');
    cluster.cutOff(kv);
    return next().then(() => cluster.heal(kv));
  };
  await kv.append('twice', 'x');
  expect(seen).toEqual(['append twice']);
  onServer = (_, next) => next();
  await kv.append('twice', 'y');
  expect((await kv.get('twice'))?.text).toBe('xy');
});

it('the client reports an unknown outcome if a retry is refused while the first attempt may still be applied', async () => {
  onServer = () => {
    onServer = ({ refuse }) => refuse('no');
    cluster.cutOff(kv);
    cluster.heal(kv);
  };
  await expect(kv.put('lost', 'x')).rejects.toMatchObject({ outcome: 'unknown', cause: { code: 'refused' } });
});

it('an intercepted write sends the bytes that its arguments held at the time of the call', async () => {
  current = (_, next) => Promise.resolve().then(next);
  const bytes = Buffer.from('own');
  const written = Promise.all([
    kv.put(bytes, bytes),
    kv.transaction({ then: [{ put: 'plan', value: bytes }] }),
  ]);
  bytes.fill(120);
  await written;
  expect((await kv.getMany(['own', 'plan'])).map((item) => item?.text)).toEqual(['own', 'own']);
});

it('a client interceptor can use the client itself', async () => {
  current = async ({ keys }, next) => {
    if (keys[0] !== 'log') await kv.append('log', 'x');
    return await next();
  };
  await Promise.all([kv.put('a', '1'), kv.put('b', '1')]);
  expect((await kv.get('log'))?.text).toBe('xx');
});

it.each<[string, ClientInterceptor, string]>([
  ['throws', fault, 'refused'],
  ['returns before it calls next', (_, next) => void setImmediate(() => void next()), 'refused'],
  ['hangs', never, 'timeout'],
])('the client sends nothing if an interceptor %s', async (_, faulty, code) => {
  current = faulty;
  await expect(kv.put('unsent', '1', { timeoutMs: 20 })).rejects.toMatchObject({ code, outcome: 'none' });
  expect(await cluster.client.get('unsent')).toBeNull();
});

it('if an interceptor throws after a write, the client warns and still returns the result', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warned.mockRestore());
  current = (_, next) => next().then(fault);
  expect(await kv.put('late', '1')).toHaveProperty('revision');
  await until('the warning', () => warned.mock.calls.length === 1);
});

it('an interceptor that hangs after the call withholds neither its result nor its error', async () => {
  current = (_, next) => next().then(never, never);
  const lock = await kv.lock('held', { timeoutMs: Infinity });
  await lock.release();
  await kv.put('word', 'x');
  await expect(kv.increment('word')).rejects.toMatchObject({ code: 'not_a_number' });
});

it('a call stops waiting for an interceptor when the call is aborted or the client is closed', async () => {
  const client = await cluster.connect({ interceptors: [never], timeoutMs: Infinity });
  const abort = new AbortController();
  const ended = Promise.allSettled([client.get('k', { signal: abort.signal }), client.get('k')]);
  abort.abort();
  await client.close();
  expect(await ended).toMatchObject([{ reason: { code: 'aborted' } }, { reason: { code: 'closed' } }]);
});

it.each([[pass], [null], [[1]]])('createClient refuses %o as its interceptors', (interceptors) => {
  expect(() => createClient({ endpoints: cluster.endpoints, interceptors: interceptors as never })).toThrow(
    expect.objectContaining({ code: 'invalid_argument' }) as Error,
  );
});
