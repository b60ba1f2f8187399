import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

import { inParallel } from '@seaworthy/test-support';

import { keyAt, newKey, PASSWORD, PREFIX, times, TTL_MS, VALUE } from './data.mjs';

const KEYS_PER_TRANSACTION = 1000;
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
  const { native, http, sizes } = server;
  await inParallel(sizes.leases - 1, 64, (at) => native.put(`leased-${at}`, VALUE, { ttlMs: TTL_MS }));
  server.lease = (await http.post('/v1/leases', { ttlMs: TTL_MS })).lease;
  await native.put('leased', VALUE, { lease: server.lease });
  assert.equal((await native.leases()).length, sizes.leases);
}

/** Opens watches on one stream, on keys that no write touches. `toRange` turns a key into the range to watch. */
export async function addWatches(server, toRange) {
  server.watchStream ??= server.etcd.stream('Watch');
  await inParallel(server.sizes.watches, 64, async () => {
    server.watchStream.send({ create_request: toRange(newKey(server)) });
    const { created, canceled, cancel_reason } = await server.watchStream.next();
    assert.ok(created && !canceled, cancel_reason);
  });
}

/** Each user has a role and a token, but no password, which would take long to hash. */
export async function addUsers({ http, sizes }) {
  await inParallel(sizes.users - RESERVED_NAMES, 32, async (at) => {
    const [user, role] = [`user-${at}`, `role-${at}`];
    await http.post('/v1/roles', { name: role, permissions: [{ prefix: PREFIX, access: 'readwrite' }] });
    await http.post('/v1/users', { name: user, roles: [role] });
    await http.post('/v1/tokens', { user });
  });
}

/**
 * Enables access control. Afterwards, the clients in `server` are authenticated as root, and the clients in
 * `server.user` as an ordinary user.
 */
export async function enableAccessControl(server) {
  const { access } = server.native;
  await access.setUser('root', { password: PASSWORD, roles: ['root'] });
  const [root, user] = [await access.createToken('root'), await access.createToken('user-0')];
  await access.enable();
  server.user = { ...(await server.connect(user.token)), token: user.token };
  Object.assign(server, await server.connect(root.token));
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
