import { DEFAULT_LIMITS, encodeCommand, type Reply, type Request } from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { encodeLevel, SERVING_LEVEL } from '../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { bodyOf, bytes, put } from '../testing/replica.ts';
import { KvService } from './kv-service.ts';

const KEY = bytes('k');
const TXN: Request = { op: 'txn', body: bodyOf(put('k', 'a')) };
const QUERY: Request = { op: 'query', body: bodyOf({ do: 'leases' }), serializable: false };

/** A service whose data is at `level`, in a cluster with a member that has not reported which levels it supports. */
function setUp(level: number, leader: 'n1' | 'n2' | null) {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const raiseTo = (to: number): void => {
    node.propose(encodeLevel(to), () => undefined);
    clock.runDeferred();
  };
  raiseTo(level);
  [node.role, node.leader] = [leader === 'n1' ? 'leader' : 'follower', leader];
  const options = { stateMachine: machine, clock, limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS };
  const service = new KvService({ ...options, findUrl: () => null, memberLevel: () => 1 });
  service.attach(node);
  const replies: Reply[] = [];
  const send = (request: Request, forwardWrites = true): void =>
    service.execute(encodeCommand(request), (reply) => replies.push(reply), {
      caller: 'trusted',
      forwardWrites,
    });
  const codes = (): string[] => replies.map((reply) => (reply.ok ? 'ok' : reply.refusal.code));
  return { clock, machine, node, service, send, codes, raiseTo };
}

describe.each([1, 2, 3, 4, 5])('with data at feature level %i', (level) => {
  it('a new leader raises the level although a member is down, and then runs the waiting requests in order', () => {
    const { clock, machine, send, codes } = setUp(level, 'n1');
    send(TXN);
    send({ op: 'append', key: KEY, value: bytes('b') });
    send(QUERY);
    clock.runDeferred();
    expect([machine.level, codes()]).toEqual([SERVING_LEVEL, ['ok', 'ok', 'ok']]);
    expect(machine.get(KEY).current?.value).toEqual(bytes('ab'));
  });

  it('a follower proposes nothing, and refuses retryably if its leader does not raise the level', async () => {
    const { clock, node, service, send, codes } = setUp(level, 'n2');
    const { proposals } = node;
    send({ op: 'put', key: KEY, value: KEY });
    send(QUERY);
    const change = service.privileges.change(null, { do: 'set-user', name: 'ann' });
    clock.advance(1_000);
    expect([codes(), service.inFlight]).toEqual([[], 3]);
    clock.advance(1_000);
    expect(codes()).toEqual(['upgrade_incomplete', 'upgrade_incomplete']);
    await expect(change).rejects.toMatchObject({ code: 'upgrade_incomplete' });
    expect([node.proposals, service.inFlight]).toEqual([proposals, 0]);
  });
});

describe('below the serving level', () => {
  it('a follower runs a waiting request as soon as it has applied the new level', () => {
    const { send, codes, raiseTo } = setUp(5, 'n2');
    send(TXN);
    raiseTo(SERVING_LEVEL);
    expect(codes()).toEqual(['ok']);
  });

  it('a follower still reads single keys, and redirects writes to its leader', () => {
    const { clock, send, codes } = setUp(5, 'n2');
    send(TXN, false);
    send({ op: 'get', key: KEY, serializable: false });
    clock.runDeferred();
    expect(codes()).toEqual(['not_leader', 'ok']);
  });

  it('no request waits for a leader that is missing or lost', () => {
    const { node, send, codes } = setUp(5, 'n2');
    send(TXN);
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: null });
    send(QUERY);
    expect(codes()).toEqual(['not_leader', 'not_leader']);
  });

  it('a request keeps waiting across a direct change of leader, and is refused when the server stops', () => {
    const { node, service, send, codes } = setUp(5, 'n2');
    send(TXN);
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n3') });
    service.refuseNew();
    expect(codes()).toEqual(['shutting_down']);
  });

  it('a waiting request is authorised by the access rules that hold when it runs', async () => {
    const { clock, machine, service, raiseTo } = setUp(5, 'n2');
    const stranger = { door: 'http', from: '192.0.2.1' } as const;
    const created = service.privileges.change(null, { do: 'create-root', password: 'hash' });
    const intruded = service.privileges.request(stranger, { do: 'set-user', name: 'x', roles: ['root'] });
    raiseTo(SERVING_LEVEL);
    clock.runDeferred();
    await created;
    await expect(intruded).rejects.toMatchObject({ code: 'unauthenticated' });
    expect([...machine.access.users.keys()]).toEqual(['root']);
  });
});
