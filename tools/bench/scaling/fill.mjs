import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

import { inParallel } from '@seaworthy/test-support';

import { prefixRange } from './clients/etcd.mjs';
import { keyAt, newKey, PASSWORD, PREFIX, times, TTL_MS, VALUE } from './data.mjs';

const KEYS_PER_TRANSACTION = 1000;
const READ_AND_WRITE = 2;
const POLL_MS = 200;
const CHURN = { revisions: 100, keys: 10 };
/**
 * The server allows at most 10,000 users, roles or tokens. The names that root and the benchmark rows need are
 * therefore counted as part of the requested size.
 */
const RESERVED_NAMES = 3;

export async function addKeys(server) {
  const { native, sizes } = server;
  await putAll(server, sizes.keys);
  // The first range query also builds the sorted index, whose cost should not be charged to any benchmark row.
  assert.equal(await native.count({ prefix: PREFIX }), sizes.keys);
  server.pastRevision = (await native.get(keyAt(0))).revision;
  await churn(server);
}

/**
 * Adds and deletes keys throughout the key space, so that the past revision differs from the current state. The number
 * of writes is the same for every size of store.
 */
async function churn(server) {
  const oddKey = () => keyAt(2 * randomInt(server.sizes.keys >> 1) + 1);
  for (let done = 0; done < CHURN.revisions; done++) {
    await server.native.putMany(times(CHURN.keys, () => [newKey(server), VALUE]));
    await server.native.deleteMany(new Set(times(CHURN.keys, oddKey)));
  }
}

/** Each lease has one key. */
export async function addLeases(server) {
  const { native, grpcStore, sizes } = server;
  await inParallel(sizes.leases - 1, 64, (at) => native.put(`leased-${at}`, VALUE, { ttlMs: TTL_MS }));
  server.lease = server.isEtcd ? await grpcStore.grant(TTL_MS) : (await grantAll(server, 1, TTL_MS))[0];
  await native.put('leased', VALUE, { lease: server.lease });
  if (!server.isEtcd) assert.equal((await native.leases()).length, sizes.leases);
}

/** Opens watches on one stream, on keys that no write touches. `toRange` turns a key into the range to watch. */
export function addWatches(server, toRange) {
  return openWatches(server, server.sizes.watches, () => toRange(newKey(server)));
}

export async function openWatches(server, count, rangeAt) {
  server.watchStream ??= server.etcd.stream('Watch');
  await inParallel(count, 64, async (at) => {
    server.watchStream.send({ create_request: rangeAt(at) });
    const { created, canceled, cancel_reason } = await server.watchStream.next();
    assert.ok(created && !canceled, cancel_reason);
  });
}

/** Each user has a role and a token, but no password, which would take long to hash. */
export async function addUsers({ isEtcd, etcd, http, sizes }) {
  await inParallel(sizes.users - RESERVED_NAMES, 32, async (at) => {
    const [user, role] = [`user-${at}`, `role-${at}`];
    if (isEtcd) return await addEtcdUser(etcd, user, role);
    await http.post('/v1/roles', { name: role, permissions: [{ prefix: PREFIX, access: 'readwrite' }] });
    await http.post('/v1/users', { name: user, roles: [role] });
    await http.post('/v1/tokens', { user });
  });
}

/** etcd has no tokens that last, so the user whose rights are measured gets a password. */
async function addEtcdUser(etcd, user, role) {
  await etcd.call('RoleAdd', { name: role });
  await etcd.call('RoleGrantPermission', {
    name: role,
    perm: { ...prefixRange(PREFIX), permType: READ_AND_WRITE },
  });
  const logsIn = ['root', 'user-0', 'user-1'].includes(user);
  await etcd.call('UserAdd', {
    name: user,
    ...(logsIn ? { password: PASSWORD } : { options: { no_password: true } }),
  });
  await etcd.call('UserGrantRole', { user, role });
}

/**
 * Enables access control. Afterwards, the clients in `server` are authenticated as root, and the clients in
 * `server.user` as an ordinary user.
 */
export async function enableAccessControl(server) {
  if (server.isEtcd) return await enableEtcdAccessControl(server);
  const { access } = server.native;
  await access.setUser('root', { password: PASSWORD, roles: ['root'] });
  const [root, user] = [await access.createToken('root'), await access.createToken('user-0')];
  await access.enable();
  server.user = { ...(await server.connect(user.token)), token: user.token };
  Object.assign(server, await server.connect(root.token));
}

async function enableEtcdAccessControl(server) {
  const { etcd } = server;
  await addEtcdUser(etcd, 'root', 'root');
  await etcd.call('AuthEnable');
  const logIn = async (name) =>
    server.connect((await etcd.call('Authenticate', { name, password: PASSWORD })).token);
  server.user = await logIn('user-0');
  Object.assign(server, await logIn('root'));
}

export function putAll({ native }, count, entryAt = (at) => [keyAt(at), VALUE]) {
  return inBatches(count, entryAt, (entries) => native.putMany(entries));
}

/** Returns the ids of the leases. */
export async function grantAll({ native }, count, ttlMs) {
  const leases = [];
  const grant = async (then) => {
    for (const { lease } of (await native.transaction({ then })).results) leases.push(lease);
  };
  await inBatches(count, () => ({ grant: ttlMs }), grant);
  return leases;
}

export async function untilStatus({ http }, isReached) {
  while (!isReached(await http.get('/v1/status'))) await sleep(POLL_MS);
}

/** Calls `send` with as many items at a time as fit into a transaction. */
export function inBatches(count, itemAt, send) {
  return inParallel(Math.ceil(count / KEYS_PER_TRANSACTION), 4, (batch) => {
    const first = batch * KEYS_PER_TRANSACTION;
    return send(times(Math.min(KEYS_PER_TRANSACTION, count - first), (at) => itemAt(first + at)));
  });
}
