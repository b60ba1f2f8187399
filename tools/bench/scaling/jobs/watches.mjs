import assert from 'node:assert/strict';

import { inParallel } from '@seaworthy/test-support';

import { etcdRevision, prefixRange } from '../clients/etcd.mjs';
import { keyAt, VALUE } from '../data.mjs';
import { addUsers, enableAccessControl, putAll } from '../fill.mjs';
import { deleteAll } from './history.mjs';

const CHANGES_PER_WATCH = 100;
const KEYS_PER_WATCH = 25;
const quietKey = (at) => `${keyAt(at)}-quiet`;

export const MANY_WATCHES = [
  {
    ...resume('resume watches at once', async ({ etcd }, size) => {
      const stream = etcd.stream('Watch');
      for (let at = 0; at < size; at++)
        stream.send({ create_request: { key: Buffer.from(quietKey(at)), start_revision: etcdRevision(1) } });
      await receive(stream, size, hasEvent);
    }),
    suitsEtcd: true,
  },
  resume('resume watches in turn, by two APIs and many revisions', async ({ etcd, native }, size, last) => {
    const stream = etcd.stream('Watch');
    await inParallel(size, 1, async (at) => {
      const [prefix, since] = [quietKey(at), 1 + (at % Math.ceil(last / 2))];
      if (at % 2 === 0)
        for await (const { type } of native.watch({ prefix, since })) return assert.equal(type, 'put');
      stream.send({ create_request: { ...prefixRange(prefix), start_revision: etcdRevision(since) } });
      await receive(stream, 1, hasEvent);
    });
  }),
  {
    name: 'delete keys in one call under watches',
    size: 200,
    isAtomic: true,
    suitsEtcd: true,
    prepare: async (server, size) => {
      await putAll(server, size * KEYS_PER_WATCH);
      const stream = await watchAll(server, size, (at) => keyAt(at * KEYS_PER_WATCH));
      return () => Promise.all([deleteAll(server), receive(stream, size, hasEvent)]);
    },
  },
  underWatches('change rights under watches', revokeRole),
  // The permissions of a watch are checked at its next event.
  { ...underWatches('put under watches', (server, heard) => put(server, heard(hasEvent))), isAtomic: true },
  {
    ...underWatches('put under watches that have lost their rights', async (server, heard) => {
      await revokeRole(server);
      await put(
        server,
        heard(({ canceled }) => canceled),
      );
    }),
    isAtomic: true,
  },
];

/**
 * A job that resumes watches. The history grows with the number of watches, and ends with one change for each watch.
 */
function resume(name, run) {
  const prepare = async (server, size) => {
    await putAll(server, size * CHANGES_PER_WATCH, (at) => [keyAt((at * 7919) % 10_007), VALUE]);
    const { revision } = await server.native.put('mark', VALUE);
    await putAll(server, size, (at) => [quietKey(at), VALUE]);
    return () => run(server, size, revision);
  };
  return { name, size: 200, prepare };
}

function revokeRole({ etcd }) {
  return etcd.call('UserRevokeRole', { name: 'user-0', role: 'role-0' });
}

function put({ native }, heard) {
  return Promise.all([native.put(keyAt(0), VALUE), heard]);
}

/** A job in which an ordinary user has many watches on one key. `heard` waits for a response to each watch. */
function underWatches(name, run) {
  const prepare = async (server, size) => {
    await addUsers({ ...server, sizes: { users: 5 } });
    await enableAccessControl(server);
    const stream = await watchAll(server.user, size, () => keyAt(0));
    return () => run(server, (isWanted) => receive(stream, size, isWanted));
  };
  return { name, size: 1000, prepare };
}

async function watchAll({ etcd }, size, keyOf) {
  const stream = etcd.stream('Watch');
  await inParallel(size, 64, (at) => {
    stream.send({ create_request: { key: Buffer.from(keyOf(at)) } });
    return receive(stream, 1, ({ created, canceled }) => created && !canceled);
  });
  return stream;
}

async function receive(stream, count, isWanted) {
  for (let left = count; left > 0;) {
    const response = await stream.next();
    if (isWanted(response)) left--;
    else assert.ok(!response.canceled, response.cancel_reason);
  }
}

function hasEvent({ events }) {
  return events.length === 1;
}
