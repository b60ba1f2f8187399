import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { KvService } from '../../service/kv-service.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import { FakeNode, notLeader } from '../../testing/fake-node.ts';
import { settleInVirtualTime } from '../../testing/settle-in-virtual-time.ts';
import { etcdError } from './errors.ts';
import { deleteRange } from './kv.ts';
import { EtcdStore } from './store.ts';

const PUT = { op: 'put', key: Buffer.from('a'), value: Buffer.from('1') } as const;

/** Sets up a server that is still recovering its data. */
function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const options = { limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS, findUrl: () => null };
  const service = new KvService({ stateMachine: machine, clock, ...options });
  const store = new EtcdStore({
    service,
    machine,
    clock,
    location: () => ({ node: 'n1', cluster: 'c', term: 1 }),
  });
  const put = (needsLeader = false) =>
    settleInVirtualTime(clock, store.execute(PUT, { ...ANONYMOUS, needsLeader }));
  return { clock, node, service, put };
}

it('a starting server holds a write until it has recovered its data', async () => {
  const { clock, node, service, put } = setUp();
  clock.schedule(1000, () => service.attach(node));
  expect(await put()).toMatchObject({ revision: 1 });
});

it('a starting server answers UNAVAILABLE, not "too many requests", if its recovery takes too long', async () => {
  expect(await setUp().put()).toMatchObject({ code: 'unavailable', message: 'etcdserver: no leader' });
});

it('a server that has just recovered its data holds a call that requires a leader until the first election', async () => {
  const { clock, node, service, put } = setUp();
  node.raiseLevel();
  clock.advance(60_000);
  Object.assign(node, { role: 'follower', leader: null, error: notLeader(null) });
  service.attach(node);
  clock.schedule(1000, () => {
    node.error = null;
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
  });
  expect(await put(true)).toMatchObject({ revision: 1 });
  node.emit({ type: 'role', role: 'follower', term: term(3), leader: null });
  expect(await put(true)).toMatchObject({ message: 'etcdserver: no leader' });
});

it('a deletion that a shutdown interrupts partway fails with a timeout rather than "server stopped"', async () => {
  const { store } = virtualEtcd();
  const done = (outcome: object) => ({ succeeded: true, revision: 1, outcomes: [outcome] }) as never;
  vi.spyOn(store, 'query').mockResolvedValue(done({ did: 'get', next: Buffer.from('b') }));
  vi.spyOn(store, 'transact')
    .mockRejectedValueOnce(etcdError('invalidArgument', 'too many', 'transaction_too_large'))
    .mockResolvedValueOnce(done({ did: 'delete', deleted: 1 }))
    .mockRejectedValue(etcdError('unavailable', 'server stopped', 'shutting_down'));
  const request = { key: Buffer.from('a'), range_end: Buffer.from('z'), prev_kv: false };
  await expect(deleteRange(store, request, ANONYMOUS)).rejects.toThrow('request timed out');
});
