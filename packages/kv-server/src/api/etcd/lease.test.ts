import { expect, it, vi } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { notLeader } from '../../testing/fake-node.ts';
import { only } from '../shared/store-calls.ts';
import { grant, leaseMethods } from './lease.ts';
import { putRequest } from './messages.ts';
import { putAction } from './txn.ts';

/** Sets up a keepalive stream and the leases 7 and 8, whose TTLs are 7 and 8 seconds. */
async function setUp() {
  const etcd = virtualEtcd();
  for (const id of [7, 8]) await etcd.done(grant(etcd.store, id, id, ANONYMOUS));
  const outgoing = { send: vi.fn(), sendShared: vi.fn(), end: vi.fn(), fail: vi.fn() };
  const method = leaseMethods(etcd.store)['LeaseKeepAlive'];
  if (method?.kind !== 'stream') throw new Error('expected a stream');
  return { ...etcd, outgoing, incoming: method.open(outgoing, ANONYMOUS) };
}

it('a keepalive stream batches renewals that arrive together, and answers them all in order before it ends', async () => {
  const { node, outgoing, incoming, respond } = await setUp();
  const ids = Array.from({ length: 100 }, (_, at) => 7 + (at % 3));
  const before = node.proposals;
  outgoing.end.mockImplementation(() => outgoing.send.mock.calls.length);
  for (const ID of ids) incoming.onMessage({ ID });
  incoming.onEnd();
  await respond();
  expect(node.proposals - before).toBe(2);
  expect(outgoing.send.mock.calls).toMatchObject(ids.map((ID) => [{ ID, TTL: ID === 9 ? 0 : ID }]));
  expect(outgoing.end).toHaveReturnedWith(ids.length);
});

it('a renewal is answered with a revision at which its lease still existed', async () => {
  const { store, node, outgoing, incoming, respond, done } = await setUp();
  const [key, value] = [Buffer.from('a'), Buffer.from('1')];
  const put = putAction(putRequest.complete({ key, value, lease: 7 }));
  const { revision } = await done(store.transact(only(put), ANONYMOUS));
  node.held = true;
  incoming.onMessage({ ID: 7 });
  await respond();
  const revoked = store.transact(only({ do: 'revoke', lease: 7 }), ANONYMOUS);
  await respond();
  node.release();
  expect((await done(revoked)).revision).toBe(revision + 1);
  await respond();
  expect(outgoing.send.mock.calls).toMatchObject([[{ ID: 7, TTL: 7, header: store.header(revision) }]]);
});

it('a keepalive stream acknowledges no renewal that is not committed', async () => {
  const { clock, node, outgoing, incoming, respond } = await setUp();
  node.held = true;
  for (const ID of [7, 8]) incoming.onMessage({ ID });
  await respond();
  node.error = notLeader('n2');
  node.release();
  await respond();
  clock.advance(7_000);
  await respond();
  expect(outgoing.send).not.toHaveBeenCalled();
  expect(outgoing.fail.mock.calls).toMatchObject([[{ code: 'unavailable' }]]);
});

it('a keepalive stream stays open during an election, and then answers every renewal in order', async () => {
  const { clock, node, outgoing, incoming, respond } = await setUp();
  node.error = notLeader('n2');
  for (const ID of [7, 8]) {
    incoming.onMessage({ ID });
    await respond();
    clock.advance(1_000);
  }
  node.error = null;
  await respond();
  clock.advance(100);
  await respond();
  expect(outgoing.fail).not.toHaveBeenCalled();
  expect(outgoing.send.mock.calls).toMatchObject([[{ ID: 7 }], [{ ID: 8 }]]);
});
