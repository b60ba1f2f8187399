import assert from 'node:assert/strict';

import { newKey, VALUE } from '../data.mjs';
import { rows } from './row.mjs';

/** Makes a failed release of a lock throw. By default, such a failure is ignored. */
const STRICT = { onError: assert.ifError };

export const LOCKS = [
  ...rows('lock and unlock', {
    native: async (kv, server) => (await kv.lock(newKey(server))).release(STRICT),
    etcd: async (etcd, server) => {
      const { key } = await etcd.call('Lock', { name: Buffer.from(newKey(server)), lease: server.lease });
      await etcd.call('Unlock', { key });
    },
  }),
  ...rows('election: campaign, proclaim, ask, observe, resign', {
    native: async (kv, server) => {
      const election = kv.election(newKey(server));
      const leadership = await election.campaign();
      await leadership.proclaim(VALUE);
      assert.ok(await election.leader());
      await readFirst(election.observe());
      await leadership.resign(STRICT);
    },
    etcd: async (etcd, server) => {
      const name = Buffer.from(newKey(server));
      const { leader } = await etcd.call('Campaign', { name, lease: server.lease });
      await etcd.call('Proclaim', { leader, value: Buffer.from(VALUE) });
      await etcd.call('Leader', { name });
      const observer = etcd.stream('Observe');
      observer.end({ name });
      await readFirst(observer.responses);
      await etcd.call('Resign', { leader });
    },
  }),
];

async function readFirst(generator) {
  assert.ok((await generator.next()).value);
  await generator.return();
}
