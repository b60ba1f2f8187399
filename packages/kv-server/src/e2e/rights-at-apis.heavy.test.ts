import { once } from 'node:events';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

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
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { GATEWAY_PATHS } from '../api/etcd/gateway.ts';
import * as messages from '../api/etcd/messages.ts';
import { fromJson } from '../api/grpc/message-json.ts';
import type { Draft, Fields, MessageType } from '../api/grpc/message-type.ts';
import { LINE_OPERATIONS } from '../api/lines/line-operations.ts';
import type { KvServer } from '../server/kv-server.ts';
import { NEEDS } from '../testing/access-needs.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

/**
 * The rights that a request needs on the key `a`, which is attached to lease 7. The value `root` means that the request
 * needs the role root.
 */
type Needs = readonly ('read' | 'write')[] | 'root';
type Case<Request> = readonly [name: string, request: Request, needs: Needs];
type Code = 'ok' | 'permission_denied' | 'unauthenticated';

const BOTH = ['read', 'write'] as const;
const basic = (user: string): { authorization: string } => ({
  authorization: `Basic ${Buffer.from(`${user}:correct horse`).toString('base64')}`,
});
const KEY = Buffer.from('a').toString('base64');
const ELECTION = Buffer.from('ab').toString('base64');
const LEASE = 7;

let cluster: ServerCluster;
let server: KvServer;
let lines: { host: string; port: number };

async function call(method: string, path: string, body?: unknown, headers = {}): Promise<number> {
  const end = new AbortController();
  const { status } = await fetch(`${server.clientUrl}${path}`, {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    signal: end.signal,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  end.abort();
  return status;
}

async function asRoot(method: string, path: string, body?: unknown): Promise<void> {
  const status = await call(method, path, body, basic('root'));
  expect([path, status < 300 || status === 404]).toEqual([path, true]);
}

/** Gives the user `u` the listed rights on the prefix `a`, and all rights on the prefix `b`. */
async function grant(rights: readonly ('read' | 'write')[]): Promise<void> {
  const permissions = rights.map((access) => ({ prefix: 'a', access }));
  await asRoot('POST', '/v1/roles', {
    name: 'some',
    permissions: [{ prefix: 'b', access: 'readwrite' }, ...permissions],
  });
}

async function fill(): Promise<void> {
  await asRoot('DELETE', `/v1/leases/${LEASE}`);
  await asRoot('POST', '/v1/leases', { lease: LEASE, ttlMs: 600_000 });
  await asRoot('PUT', `/v1/kv/a?lease=${LEASE}`, { value: '5' });
  // The key of an election's leader, for `Leader` and `Observe`.
  await asRoot('PUT', `/v1/kv/ab%2F1?lease=${LEASE}`, { value: '5' });
}

beforeAll(async () => {
  cluster = await ServerCluster.create();
  const port = await freePort();
  lines = { host: '127.0.0.1', port };
  server = await cluster.start('n1', { listenLines: lines });
  await server.ready();
  const user = (name: string, role: string) => ({ name, password: 'correct horse', roles: [role] });
  await until(
    'the user root to be created',
    async () => (await call('POST', '/v1/users', user('root', 'root'))) !== 503,
  );
  await grant([]);
  await asRoot('POST', '/v1/users', user('u', 'some'));
  // What the strict rules add is tested in strict-access.test.ts.
  await asRoot('POST', '/v1/access', { enabled: true, strict: false });
});

afterAll(async () => {
  await cluster.close();
});

/**
 * Checks that each request is refused without credentials, is refused if one of the required rights is missing, and is
 * allowed with all of those rights.
 */
function check<Request>(
  cases: readonly Case<Request>[],
  ask: (request: Request, isKnown: boolean) => Promise<Code>,
): void {
  it.each(cases)('a request needs credentials and all the required rights: %s', async (_, request, needs) => {
    await fill();
    expect(await ask(request, false)).toBe('unauthenticated');
    for (const missing of needs === 'root' ? [null] : needs) {
      await grant(BOTH.filter((right) => right !== missing));
      expect([missing, await ask(request, true)]).toEqual([missing, 'permission_denied']);
    }
    if (needs === 'root') return;
    await grant(needs);
    expect(await ask(request, true)).toBe('ok');
  });
}

describe('access control in the HTTP API', () => {
  const CASES: readonly Case<readonly [path: string, body?: unknown]>[] = [
    ['get /v1/kv/{key}', ['/v1/kv/a'], ['read']],
    ['put /v1/kv/{key}', ['/v1/kv/a', { value: '1' }], ['write']],
    ['delete /v1/kv/{key}', ['/v1/kv/a/b'], ['write']],
    ['post /v1/kv/{key}/append', ['/v1/kv/a/append', { value: '1' }], ['write']],
    ['post /v1/kv/{key}/cas', ['/v1/kv/a/b/cas', { expected: null, value: '1' }], ['read', 'write']],
    ['post /v1/kv/{key}/increment', ['/v1/kv/a/increment', {}], ['read', 'write']],
    ['get /v1/kv', ['/v1/kv?prefix=a'], ['read']],
    ['delete /v1/kv', ['/v1/kv?prefix=a'], ['write']],
    ['post /v1/txn', ['/v1/txn', { then: [{ get: 'a' }, { put: 'a', value: '1' }] }], ['read', 'write']],
    ['post /v1/compact', ['/v1/compact', { revision: 1 }], []],
    ['post /v1/leases', ['/v1/leases', { ttlMs: 60_000 }], []],
    ['get /v1/leases', ['/v1/leases'], []],
    ['get /v1/leases/{lease}', [`/v1/leases/${LEASE}?keys=true`], ['read']],
    ['delete /v1/leases/{lease}', [`/v1/leases/${LEASE}`], ['write']],
    ['post /v1/leases/{lease}/renew', [`/v1/leases/${LEASE}/renew`], []],
    ['get /v1/watch', ['/v1/watch?key=a'], ['read']],
    ['post /v1/sessions', ['/v1/sessions'], []],
    ['delete /v1/sessions/{session}', ['/v1/sessions/999'], []],
    ['post /v1/members', ['/v1/members', { address: '127.0.0.1:1' }], 'root'],
    ['delete /v1/members/{id}', ['/v1/members/n9'], 'root'],
    ['post /v1/members/{id}/promote', ['/v1/members/n9/promote'], 'root'],
    ['post /v1/leader', ['/v1/leader', {}], 'root'],
    ['post /v1/access', ['/v1/access', { enabled: false }], 'root'],
    ['get /v1/users', ['/v1/users'], 'root'],
    ['post /v1/users', ['/v1/users', { name: 'x' }], 'root'],
    ['delete /v1/users/{name}', ['/v1/users/x'], 'root'],
    ['get /v1/roles', ['/v1/roles'], 'root'],
    ['post /v1/roles', ['/v1/roles', { name: 'x', permissions: [] }], 'root'],
    ['delete /v1/roles/{name}', ['/v1/roles/x'], 'root'],
    ['get /v1/tokens', ['/v1/tokens'], 'root'],
    ['post /v1/tokens', ['/v1/tokens', { user: 'root' }], 'root'],
    ['delete /v1/tokens/{name}', ['/v1/tokens/x'], 'root'],
    ['post /v1/archive/entries', ['/v1/archive/entries'], 'root'],
    ['post /v1/backups', ['/v1/backups'], 'root'],
    ['get /v1/backups/{id}/{number}', ['/v1/backups/x/1'], 'root'],
    ['delete /v1/backups/{id}', ['/v1/backups/x'], 'root'],
  ];
  /** The routes that need no authentication. See docs/operating/access.md. */
  const OPEN =
    /^get \/(?:livez|readyz|metrics|openapi\.json|v1\/(?:status|members(?:\/\{id\}\/status)?|access))$/;
  const methods = new Map(CASES.map(([name, request]) => [request, name.split(' ')[0] as string]));

  it('is tested for every route that is not public', async () => {
    const { paths } = (await (await fetch(`${server.clientUrl}/openapi.json`)).json()) as {
      paths: Record<string, object>;
    };
    const routes = Object.entries(paths).flatMap(([path, all]) =>
      Object.keys(all).map((method) => `${method} ${path}`),
    );
    const known = CASES.map(([name]) => name);
    expect(routes.filter((route) => !OPEN.test(route)).sort()).toEqual(known.sort());
  });

  check(CASES, async (request, isKnown) => {
    const [path, body] = request;
    const status = await call(
      (methods.get(request) ?? '').toUpperCase(),
      path,
      body,
      isKnown ? basic('u') : {},
    );
    return status === 401 ? 'unauthenticated' : status === 403 ? 'permission_denied' : 'ok';
  });
});

describe('access control in the line protocol', () => {
  const CASES: readonly Case<Readonly<Record<string, unknown>>>[] = [
    ['get', { key: 'a' }, ['read']],
    ['put', { key: 'a', value: '1' }, ['write']],
    ['append', { key: 'a', value: '1' }, ['write']],
    ['delete', { key: 'a' }, ['write']],
    ['cas', { key: 'a', expected: null, value: '1' }, ['read', 'write']],
    ['incr', { key: 'a' }, ['read', 'write']],
    ['list', { prefix: 'a' }, ['read']],
    ['count', { prefix: 'a' }, ['read']],
    ['txn', { then: [{ get: 'a' }, { put: 'a', value: '1' }] }, ['read', 'write']],
    ['watch', { key: 'a' }, ['read']],
    ['grant', { ttlMs: 60_000 }, []],
    ['renew', { lease: LEASE }, []],
    ['revoke', { lease: LEASE }, ['write']],
    ['lease', { lease: LEASE, keys: true }, ['read']],
    ['leases', {}, []],
    ['compact', { revision: 1 }, []],
  ];
  const names = new Map(CASES.map(([name, request]) => [request, name]));

  it('is tested for every operation', () => {
    // These operations affect only the connection itself.
    const others = ['login', 'unwatch'];
    expect([...LINE_OPERATIONS.keys()].sort()).toEqual([...names.values(), ...others].sort());
  });

  check(CASES, async (request, isKnown) => {
    const socket: Socket = connect(lines);
    const login = { op: 'login', user: 'u', password: 'correct horse' };
    const asked = [...(isKnown ? [login] : []), { op: names.get(request), ...request }];
    socket.write(asked.map((line) => `${JSON.stringify(line)}\n`).join(''));
    const answers: { code?: string }[] = [];
    for await (const line of createInterface({ input: socket })) {
      answers.push(JSON.parse(line) as object);
      if (answers.length === asked.length) break;
    }
    socket.destroy();
    return codeIn(answers.at(-1)?.code);
  });
});

describe('access control in the native protocol', () => {
  const CASES = NEEDS.map(([name, request, needs]): Case<Command> => [name, request, needs]);

  check(CASES, async (request, isKnown) => {
    const url = `${server.clientUrl.replace('http', 'ws')}${NATIVE_PATH}`;
    const socket = new WebSocket(url, NATIVE_PROTOCOL, { headers: isKnown ? basic('u') : {} });
    await once(socket, 'message');
    const answer = once(socket, 'message');
    socket.send(encodeItems(FRAME_REQUESTS, [{ id: 1, bytes: encodeCommand(request) }]));
    const [frame] = (await answer) as [Buffer];
    socket.terminate();
    const [item] = decodeItems(new Uint8Array(frame));
    const reply = decodeReply(item?.bytes ?? new Uint8Array(0));
    return codeIn(reply.ok ? undefined : reply.refusal.code);
  });
});

describe("access control in etcd's API", () => {
  interface EtcdRequest {
    /** The part of the path after `/v3/`. */
    readonly path: string;
    readonly method: string;
    readonly body: object;
    readonly message: Uint8Array;
  }
  const on = <All extends Fields>(
    path: string,
    method: string,
    type: MessageType<All>,
    body: object,
  ): EtcdRequest => {
    const message = type.encodeFramed(fromJson(type, body) as Draft<All>);
    return { path, method, body, message: Uint8Array.from(message) };
  };
  const auth = <All extends Fields>(
    path: string,
    name: string,
    type: MessageType<All>,
    body: object = {},
  ): Case<EtcdRequest> => [name, on(`auth/${path}`, `etcdserverpb.Auth/${name}`, type, body), 'root'];
  const put = { request_put: { key: KEY, value: KEY } };
  const leader = { key: KEY, name: KEY, rev: 1, lease: LEASE };
  const CASES: readonly Case<EtcdRequest>[] = [
    ['Range', on('kv/range', 'etcdserverpb.KV/Range', messages.rangeRequest, { key: KEY }), ['read']],
    ['Put', on('kv/put', 'etcdserverpb.KV/Put', messages.putRequest, { key: KEY, value: KEY }), ['write']],
    [
      'Put with the previous value',
      on('kv/put', 'etcdserverpb.KV/Put', messages.putRequest, { key: KEY, value: KEY, prev_kv: true }),
      ['read', 'write'],
    ],
    [
      'DeleteRange',
      on('kv/deleterange', 'etcdserverpb.KV/DeleteRange', messages.deleteRequest, { key: KEY }),
      ['write'],
    ],
    [
      'Txn',
      on('kv/txn', 'etcdserverpb.KV/Txn', messages.txnRequest, {
        compare: [{ key: KEY, target: 'VERSION', version: 1 }],
        success: [put],
        failure: [put],
      }),
      ['read', 'write'],
    ],
    [
      'Compact',
      on('kv/compaction', 'etcdserverpb.KV/Compact', messages.compactionRequest, { revision: 1e9 }),
      [],
    ],
    [
      'Watch',
      on('watch', 'etcdserverpb.Watch/Watch', messages.watchRequest, { create_request: { key: KEY } }),
      ['read'],
    ],
    [
      'LeaseGrant',
      on('lease/grant', 'etcdserverpb.Lease/LeaseGrant', messages.leaseGrantRequest, { TTL: 60 }),
      [],
    ],
    [
      'LeaseKeepAlive',
      on('lease/keepalive', 'etcdserverpb.Lease/LeaseKeepAlive', messages.leaseRequest, { ID: LEASE }),
      [],
    ],
    ['LeaseLeases', on('lease/leases', 'etcdserverpb.Lease/LeaseLeases', messages.nothing, {}), []],
    [
      'LeaseRevoke',
      on('lease/revoke', 'etcdserverpb.Lease/LeaseRevoke', messages.leaseRequest, { ID: LEASE }),
      ['write'],
    ],
    [
      'LeaseTimeToLive',
      on('lease/timetolive', 'etcdserverpb.Lease/LeaseTimeToLive', messages.leaseTimeToLiveRequest, {
        ID: LEASE,
        keys: true,
      }),
      ['read'],
    ],
    [
      'Lock',
      on('lock/lock', 'v3lockpb.Lock/Lock', messages.lockRequest, { name: KEY, lease: LEASE }),
      ['read', 'write'],
    ],
    ['Unlock', on('lock/unlock', 'v3lockpb.Lock/Unlock', messages.unlockRequest, { key: KEY }), ['write']],
    [
      'Campaign',
      on('election/campaign', 'v3electionpb.Election/Campaign', messages.campaignRequest, {
        name: KEY,
        lease: LEASE,
        value: KEY,
      }),
      ['read', 'write'],
    ],
    [
      'Proclaim',
      on('election/proclaim', 'v3electionpb.Election/Proclaim', messages.proclaimRequest, {
        leader,
        value: KEY,
      }),
      ['read', 'write'],
    ],
    [
      'Leader',
      on('election/leader', 'v3electionpb.Election/Leader', messages.leaderRequest, { name: ELECTION }),
      ['read'],
    ],
    [
      'Observe',
      on('election/observe', 'v3electionpb.Election/Observe', messages.leaderRequest, { name: ELECTION }),
      ['read'],
    ],
    [
      'Resign',
      on('election/resign', 'v3electionpb.Election/Resign', messages.resignRequest, { leader }),
      ['read', 'write'],
    ],
    [
      'MemberAdd',
      on('cluster/member/add', 'etcdserverpb.Cluster/MemberAdd', messages.memberAddRequest, {
        peerURLs: ['http://127.0.0.1:1'],
      }),
      'root',
    ],
    [
      'MemberRemove',
      on('cluster/member/remove', 'etcdserverpb.Cluster/MemberRemove', messages.memberRequest, { ID: 9 }),
      'root',
    ],
    [
      'MemberPromote',
      on('cluster/member/promote', 'etcdserverpb.Cluster/MemberPromote', messages.memberRequest, { ID: 9 }),
      'root',
    ],
    [
      'MemberUpdate',
      on('cluster/member/update', 'etcdserverpb.Cluster/MemberUpdate', messages.memberUpdateRequest, {
        ID: 9,
      }),
      'root',
    ],
    [
      'Alarm',
      on('maintenance/alarm', 'etcdserverpb.Maintenance/Alarm', messages.alarmRequest, {
        action: 'DEACTIVATE',
      }),
      'root',
    ],
    [
      'Defragment',
      on('maintenance/defragment', 'etcdserverpb.Maintenance/Defragment', messages.nothing, {}),
      'root',
    ],
    ['HashKV', on('maintenance/hash', 'etcdserverpb.Maintenance/HashKV', messages.hashKvRequest, {}), 'root'],
    [
      'Downgrade',
      on('maintenance/downgrade', 'etcdserverpb.Maintenance/Downgrade', messages.downgradeRequest, {}),
      'root',
    ],
    [
      'MoveLeader',
      on(
        'maintenance/transfer-leadership',
        'etcdserverpb.Maintenance/MoveLeader',
        messages.moveLeaderRequest,
        {
          targetID: 9,
        },
      ),
      'root',
    ],
    [
      'Snapshot',
      on('maintenance/snapshot', 'etcdserverpb.Maintenance/Snapshot', messages.nothing, {}),
      'root',
    ],
    auth('disable', 'AuthDisable', messages.nothing),
    auth('user/add', 'UserAdd', messages.userAddRequest, { name: 'x' }),
    auth('user/get', 'UserGet', messages.named, { name: 'x' }),
    auth('user/list', 'UserList', messages.nothing),
    auth('user/delete', 'UserDelete', messages.named, { name: 'x' }),
    auth('user/changepw', 'UserChangePassword', messages.credentials, { name: 'x', password: 'y' }),
    auth('user/grant', 'UserGrantRole', messages.userGrantRequest, { user: 'x', role: 'some' }),
    auth('user/revoke', 'UserRevokeRole', messages.userRevokeRequest, { name: 'x', role: 'some' }),
    auth('role/add', 'RoleAdd', messages.named, { name: 'x' }),
    auth('role/get', 'RoleGet', messages.roleRequest, { role: 'x' }),
    auth('role/list', 'RoleList', messages.nothing),
    auth('role/delete', 'RoleDelete', messages.roleRequest, { role: 'x' }),
    auth('role/grant', 'RoleGrantPermission', messages.roleGrantRequest, { name: 'x', perm: { key: KEY } }),
    auth('role/revoke', 'RoleRevokePermission', messages.roleRevokeRequest, { role: 'x', key: KEY }),
  ];
  /** These methods need no authentication, because they either log in or report only the server's state. */
  const OPEN = ['Authenticate', 'AuthStatus', 'AuthEnable', 'MemberList', 'Status'];

  it('is tested for every method that is not public', () => {
    const methods = Object.values(GATEWAY_PATHS).map((path) => path.split('/')[1]);
    const known = CASES.map(([, { method }]) => method.split('/')[1]);
    expect([...new Set(methods)].sort()).toEqual([...new Set([...known, ...OPEN])].sort());
  });

  const codeOf = (said: string): Code => {
    if (said.includes('etcdserver: permission denied')) return 'permission_denied';
    return /etcdserver: (?:user name is empty|invalid auth token)/.test(said) ? 'unauthenticated' : 'ok';
  };

  describe('through the JSON gateway', () => {
    check(CASES, async ({ path, body }, isKnown) => {
      const { body: answer } = await fetch(`${server.clientUrl}/v3/${path}`, {
        method: 'POST',
        body: JSON.stringify(body),
        headers: isKnown ? basic('u') : {},
      });
      // A stream reports a refusal in its first message.
      const reader = (answer as ReadableStream<Uint8Array>).getReader();
      const { value } = await reader.read();
      await reader.cancel();
      return codeOf(Buffer.from(value ?? []).toString());
    });
  });

  describe('through gRPC', () => {
    let client: ClientHttp2Session;
    beforeAll(() => void (client = connectHttp2(server.clientUrl)));
    afterAll(() => client.destroy());

    check(CASES, async ({ method, message }, isKnown) => {
      const request = client.request({
        ':method': 'POST',
        ':path': `/${method}`,
        'content-type': 'application/grpc',
        te: 'trailers',
        ...(isKnown ? basic('u') : {}),
      });
      const found: Record<string, string> = {};
      request.on('response', (all) => void Object.assign(found, all));
      request.on('trailers', (all) => void Object.assign(found, all));
      request.on('data', (data: Buffer) => {
        found['data'] = data.toString('latin1');
        request.close();
      });
      request.end(message);
      await once(request, 'close');
      return codeOf(`${found['data'] ?? ''}${decodeURIComponent(found['grpc-message'] ?? '')}`);
    });
  });
});

function codeIn(code: string | undefined): Code {
  return code === 'unauthenticated' || code === 'permission_denied' ? code : 'ok';
}

it('the server refuses a permission whose range has an empty end, because it would grant access to every key', async () => {
  const role = { name: 'unset', permissions: [{ to: '', access: 'read' }] };
  expect(await call('POST', '/v1/roles', role, basic('root'))).toBe(400);
});
