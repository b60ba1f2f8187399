import assert from 'node:assert/strict';

import { inParallel } from '@seaworthy/test-support';

import { keyAt, PREFIX, TTL_MS, VALUE } from '../data.mjs';
import { grantAll, inBatches, untilStatus } from '../fill.mjs';

export const EXPIRY = [
  {
    name: 'expire leases, each with a key',
    size: 10_000,
    prepare: async (server, size) => {
      const leases = await grantAll(server, size, TTL_MS);
      await putLeased(server, size, (at) => leases[at]);
      return expiryOf(server, 'keys', size);
    },
  },
  {
    name: 'expire sessions',
    size: 2000,
    flags: (size) => ['--max-sessions', String(size)],
    prepare: async (server, size) => {
      await inParallel(size, 64, () => server.http.post('/v1/sessions'));
      return expiryOf(server, 'sessions', size);
    },
  },
  {
    name: 'expire a lease with many keys',
    size: 5000,
    isAtomic: true,
    prepare: async (server, size) => {
      const [lease] = await grantAll(server, 1, TTL_MS);
      await putLeased(server, size, () => lease);
      return expiryOf(server, 'keys', size);
    },
  },
  {
    name: 'revoke a lease with many keys',
    size: 5000,
    isAtomic: true,
    prepare: async (server, size) => {
      const [lease] = await grantAll(server, 1, TTL_MS);
      await putLeased(server, size, () => lease);
      return () => server.etcd.call('LeaseRevoke', { ID: lease });
    },
  },
];

async function putLeased({ native }, size, leaseOf) {
  await inBatches(
    size,
    (at) => ({ put: keyAt(at), value: VALUE, lease: leaseOf(at) }),
    (then) => native.transaction({ then }),
  );
  // Build the sorted index, which makes each deletion more expensive.
  await native.count({ prefix: PREFIX });
}

/** All items are due at once, which is the worst case. */
function expiryOf(server, field, size) {
  return async () => {
    assert.equal((await server.http.get('/v1/status'))[field], size);
    await server.probe.skipTime(TTL_MS);
    // Any write records the new time in the log.
    await server.http.post('/v1/leases', { ttlMs: TTL_MS });
    await untilStatus(server, (status) => status[field] === 0);
  };
}
