import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { describe, expect, it, vi } from 'vitest';

import type { Accounts } from '../../service/auth/accounts.ts';
import { hashOfSecret } from '../../service/auth/authenticator.ts';
import type { KvService } from '../../service/kv-service.ts';
import { refusal } from '../../service/refusals.ts';
import type { OpenWatch } from '../../service/watch/watches.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import type { Outgoing } from '../grpc/method.ts';
import { only } from '../shared/store-calls.ts';
import { authMethods } from './auth.ts';
import { etcdError } from './errors.ts';
import { leaseMethods } from './lease.ts';
import { watchRequest, type WatchResponse } from './messages.ts';
import { WatchStream } from './watch.ts';

const KEY = Buffer.from('k');
const PUT = only({ do: 'put', key: KEY, value: KEY, lease: 0, previous: false });

function setUp() {
  const etcd = virtualEtcd();
  const { store, respond } = etcd;
  const watch = async (start_revision: number, call = ANONYMOUS) => {
    const heard = outgoing<WatchResponse>();
    const request = watchRequest.complete({ create_request: { key: KEY, start_revision } });
    new WatchStream(store, heard, call).onMessage(request);
    await respond();
    return heard;
  };
  return { ...etcd, watch };
}

function outgoing<Message>() {
  return { send: vi.fn<Outgoing<Message>['send']>(), sendShared: vi.fn(), end: vi.fn(), fail: vi.fn() };
}

it('a watch that starts before the compacted revision is cancelled with that revision in the response', async () => {
  const { store, done, watch } = setUp();
  for (let count = 0; count < 4; count++) await done(store.transact(PUT, ANONYMOUS));
  // This is revision 4 in etcd's numbering.
  await done(store.transact(only({ do: 'compact', revision: 3 }), ANONYMOUS));
  expect((await watch(3)).send.mock.lastCall).toMatchObject([{ canceled: true, compact_revision: 4 }]);
  const again = await watch(4);
  expect(again.send.mock.calls).toMatchObject([[{ created: true }]]);
  expect(again.sendShared).toHaveBeenCalledOnce();
});

it('a stream resumes a thousand watches in order, spread over several ticks', async () => {
  const { store, clock, done } = virtualEtcd();
  await done(store.transact(PUT, ANONYMOUS));
  const heard = outgoing<WatchResponse>();
  const stream = new WatchStream(store, heard, ANONYMOUS);
  const ids = Array.from({ length: 1_000 }, (_, id) => id);
  for (const _ of ids)
    stream.onMessage(watchRequest.complete({ create_request: { key: KEY, start_revision: 2 } }));
  const microtasks = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  await microtasks();
  expect(heard.send.mock.calls.length).toBeLessThan(100);
  clock.runDeferred();
  await microtasks();
  expect(heard.send.mock.calls.map(([{ watch_id }]) => watch_id)).toEqual(ids);
});

it('a watch keeps no slab of the Node.js buffer pool alive', async () => {
  const { store, respond, done } = virtualEtcd();
  const slabs: WeakRef<object>[] = [];
  const beginSlab = (): void => {
    const { buffer } = Buffer.allocUnsafe(8);
    let next = buffer;
    while (next === buffer) next = Buffer.allocUnsafe(1024).buffer;
    slabs.push(new WeakRef(next));
  };
  const ignore = (): void => undefined;
  const sendShared: Outgoing<WatchResponse>['sendShared'] = (shared, own) => {
    beginSlab();
    own.framed(shared.bytes.length + own.bytes.length);
  };
  const stream = new WatchStream(store, { send: ignore, sendShared, end: ignore, fail: ignore }, ANONYMOUS);
  for (let at = 0; at < 40; at++) {
    beginSlab();
    stream.onMessage(watchRequest.complete({ create_request: { key: KEY } }));
    await respond();
  }
  await done(store.transact(PUT, ANONYMOUS));
  expect(slabs).toHaveLength(80);
  // A WeakRef keeps its target until the current task has ended.
  await new Promise(setImmediate);
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  setFlagsFromString('--no-expose-gc');
  expect(slabs.filter((slab) => slab.deref() !== undefined).length).toBeLessThan(10);
  expect(store.service.watching).toBe(40);
});

it('a watch stream fails on a stalled follower, even if its client does not require a leader', async () => {
  const { clock, node, watch, respond } = setUp();
  const { fail } = await watch(0);
  node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
  node.held = true;
  for (let steps = 0; steps < 40; steps++) {
    clock.advance(500);
    await respond();
  }
  expect(fail.mock.calls).toMatchObject([
    [{ code: 'unavailable', message: 'etcdserver: request timed out' }],
  ]);
});

it('an expired login prevents new watches, but does not affect open watches or lease renewals', async () => {
  const { clock, service, store, done, respond, watch } = setUp();
  const password = `scrypt$32768$8$3$${'B'.repeat(22)}==$${'B'.repeat(43)}=`;
  const login = { id: 'id', user: 'root', hash: hashOfSecret('secret'), ttlMs: 1_000, note: '', password };
  const change = (wanted: Parameters<KvService['privileges']['change']>[1]): Promise<void> =>
    done(service.privileges.change(ANONYMOUS.caller, wanted));
  await done(store.transact(only({ do: 'grant', lease: 7, ttlMs: 60_000 }), ANONYMOUS));
  await change({ do: 'set-user', name: 'root', roles: ['root'], password });
  await change({ do: 'add-token', ...login });
  await change({ do: 'enable' });
  const call = { ...ANONYMOUS, caller: { ...ANONYMOUS.caller, authorization: 'Bearer id.secret' } };
  const early = await watch(0, call);
  clock.advance(2_000);
  await done(store.transact(PUT, { ...ANONYMOUS, caller: { ...ANONYMOUS.caller, certificate: 'root' } }));
  expect(early.sendShared).toHaveBeenCalledOnce();
  expect((await watch(0, call)).send.mock.calls).toMatchObject([[{ canceled: true }]]);

  const renewals = outgoing<object>();
  const keepAlive = leaseMethods(store)['LeaseKeepAlive'];
  if (keepAlive?.kind !== 'stream') throw new Error('expected a stream');
  keepAlive.open(renewals, call).onMessage({ ID: 7 });
  await respond();
  expect(renewals.send.mock.calls).toMatchObject([[{ ID: 7, TTL: 60 }]]);
});

it("a watch can begin on a follower that has not yet applied the client's login", async () => {
  const { store, watch } = setUp();
  const query = store.query.bind(store);
  vi.spyOn(store, 'query').mockImplementation((transaction, serializable, call) =>
    serializable
      ? Promise.reject(etcdError('unauthenticated', 'invalid auth token', 'unauthenticated'))
      : query(transaction, serializable, call),
  );
  expect((await watch(0)).send.mock.calls).toEqual([[expect.not.objectContaining({ canceled: true })]]);
});

describe('a client that requires a leader', () => {
  const call = { ...ANONYMOUS, needsLeader: true };

  function setUpLeaderless() {
    const all = setUp();
    all.node.emit({ type: 'role', role: 'follower', term: term(2), leader: null });
    const elect = (): void =>
      all.node.emit({ type: 'role', role: 'leader', term: term(3), leader: nodeId('n1') });
    const pass = async (ms: number): Promise<void> => {
      all.clock.advance(ms);
      await all.respond();
    };
    return { ...all, elect, pass };
  }

  it('gets its watch from a server that has just started, once the server knows a leader', async () => {
    const { watch, elect, pass } = setUpLeaderless();
    const { send, fail } = await watch(0, call);
    await pass(2_000);
    elect();
    await pass(100);
    expect(fail).not.toHaveBeenCalled();
    expect(send.mock.calls).toMatchObject([[{ created: true }]]);
  });

  it('gets "no leader" once 7 s have passed since the server started', async () => {
    const { watch, pass } = setUpLeaderless();
    const { fail } = await watch(0, call);
    await pass(7_000);
    expect(fail.mock.calls).toMatchObject([[{ message: 'etcdserver: no leader' }]]);
    await expect(watch(0, call)).rejects.toThrow('etcdserver: no leader');
  });

  it('can log in even if it has to wait for an election', async () => {
    const { service, store, respond, pass } = setUpLeaderless();
    vi.spyOn(service.privileges, 'catchUp')
      .mockRejectedValueOnce(refusal('not_leader', 'no leader is known'))
      .mockResolvedValue();
    vi.spyOn(store.machine.access, 'isOn', 'get').mockReturnValue(true);
    const accounts = { login: () => Promise.resolve('id.secret') } as unknown as Accounts;
    const method = authMethods(store, accounts)['Authenticate'];
    if (method?.kind !== 'unary') throw new Error('expected a unary method');
    const login = method
      .answer({ name: 'ann', password: 'x' }, call, vi.fn())
      .catch((error: unknown) => error);
    await respond();
    await pass(100);
    expect(await login).toMatchObject({ token: 'id.secret' });
  });
});

it('a stream sends one answer to a thousand progress requests that arrive together', async () => {
  const { store, respond } = setUp();
  const heard = outgoing<WatchResponse>();
  const stream = new WatchStream(store, heard, ANONYMOUS);
  for (let count = 0; count < 1_000; count++)
    stream.onMessage(watchRequest.complete({ progress_request: {} }));
  await respond();
  expect(heard.send).toHaveBeenCalledOnce();
});

describe('watch progress', () => {
  const PROGRESS = watchRequest.complete({ progress_request: {} });

  it('is not reported to a watch that starts at a future revision', async () => {
    const { clock, store, respond } = setUp();
    const heard = outgoing<WatchResponse>();
    const stream = new WatchStream(store, heard, ANONYMOUS);
    stream.onMessage(
      watchRequest.complete({ create_request: { key: KEY, start_revision: 9, progress_notify: true } }),
    );
    await respond();
    stream.onMessage(PROGRESS);
    await respond();
    clock.advance(31_000);
    await respond();
    expect(heard.send.mock.calls).toMatchObject([[{ created: true }]]);
  });

  it('is never older than an event that the stream has already delivered', async () => {
    const { clock, service, store, done, respond } = setUp();
    const openWatch = vi.spyOn(service, 'openWatch');
    const heard = outgoing<WatchResponse>();
    const stream = new WatchStream(store, heard, ANONYMOUS);
    for (const key of [Buffer.from('other'), KEY])
      stream.onMessage(watchRequest.complete({ create_request: { key } }));
    await respond();
    await done(store.transact(PUT, ANONYMOUS));
    expect(heard.sendShared).toHaveBeenCalledOnce();
    const lagging = vi.spyOn(openWatch.mock.results[0]?.value as OpenWatch, 'told', 'get').mockReturnValue(0);
    heard.send.mockClear();
    stream.onMessage(PROGRESS);
    await respond();
    lagging.mockRestore();
    clock.advance(10);
    expect(heard.send.mock.calls).toMatchObject([[{ watch_id: -1, header: { revision: 2 } }]]);
  });
});

it('a stream refuses a watch from a negative revision', async () => {
  expect((await setUp().watch(-1)).send.mock.calls).toMatchObject([
    [
      {
        watch_id: -1,
        canceled: true,
        cancel_reason: 'etcdserver: mvcc: required revision has been compacted',
      },
    ],
  ]);
});

it('a stream refuses a watch on an oversized key at once, without keeping the key', () => {
  const heard = outgoing<WatchResponse>();
  const create_request = { key: Buffer.alloc(DEFAULT_LIMITS.keyBytes + 1) };
  new WatchStream(setUp().store, heard, ANONYMOUS).onMessage(watchRequest.complete({ create_request }));
  expect(heard.send.mock.calls).toMatchObject([
    [
      {
        canceled: true,
        cancel_reason:
          'etcdserver: request is too large: the key has 65537 bytes; the maximum is 65536 (--max-key-bytes)',
      },
    ],
  ]);
});

it('a stream accepts watches until memory is exhausted', async () => {
  const { store } = setUp();
  // The watches need not begin.
  vi.spyOn(store, 'query').mockRejectedValue(etcdError('internal', 'not begun'));
  const heard = outgoing<WatchResponse>();
  const stream = new WatchStream(store, heard, ANONYMOUS);
  const request = watchRequest.complete({ create_request: { key: KEY } });
  vi.spyOn(store.service.memoryGuard, 'admitsAnother').mockImplementation((_, count) => count < 100);
  for (let count = 0; count <= 100; count++) stream.onMessage(request);
  await new Promise(setImmediate);
  const reasons = heard.send.mock.calls.map(([{ cancel_reason }]) => cancel_reason);
  expect(reasons.findIndex((reason) => reason?.includes('--memory-bytes'))).toBe(100);
});

describe('with access control', () => {
  const call = { ...ANONYMOUS, caller: { ...ANONYMOUS.caller, authorization: 'Bearer id.secret' } };
  const token = {
    do: 'add-token',
    id: 'id',
    user: 'app',
    hash: hashOfSecret('secret'),
    ttlMs: null,
    note: '',
  } as const;

  /** Creates the user `app`, who may read all keys from `k` on. */
  async function withUser() {
    const etcd = setUp();
    const { done, service } = etcd;
    const permissions = [{ key: KEY.toString('base64'), end: '', read: true, write: false }];
    await done(service.privileges.change(null, { do: 'create-root', password: '' }));
    await done(service.privileges.change(null, { do: 'set-role', name: 'app', permissions }));
    await done(service.privileges.change(null, { do: 'set-user', name: 'app', roles: ['app'] }));
    return etcd;
  }

  it('a stream answers its requests in the order in which they arrived', async () => {
    const { store, service, done, respond } = await withUser();
    await done(service.privileges.change(null, token));
    const heard = outgoing<WatchResponse>();
    const stream = new WatchStream(store, heard, call);
    for (const request of [
      { create_request: { key: Buffer.from('denied') } },
      { create_request: { key: KEY, range_end: Buffer.from('l'), watch_id: 7 } },
      { create_request: { key: KEY, range_end: Buffer.from('a') } },
      { create_request: { key: KEY, watch_id: 8 } },
      { cancel_request: { watch_id: 8 } },
    ])
      stream.onMessage(watchRequest.complete(request));
    await respond();
    expect(heard.send.mock.calls.flat()).toMatchObject([
      { cancel_reason: expect.stringContaining('permission denied') as string },
      { watch_id: 7, created: true },
      { cancel_reason: 'mvcc: watcher range is empty' },
      { watch_id: 8, created: true },
      { watch_id: 8, canceled: true },
    ]);
  });

  it('a follower accepts a token that it has not applied yet, even for a serializable read', async () => {
    const { store, service, node, done, respond } = await withUser();
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    node.held = true;
    const issued = service.privileges.change(null, token);
    await respond();
    const read = store.execute({ op: 'get', key: KEY, serializable: true }, call);
    await respond();
    node.release();
    await done(issued);
    expect(await done(read)).toMatchObject({ current: null });
  });
});
