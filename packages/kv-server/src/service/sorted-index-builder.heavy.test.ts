import { VirtualClock } from '@seaworthy/core/testing';
import {
  DEFAULT_LIMITS,
  encodeCommand,
  encodeTransaction,
  encodeWatch,
  type KeyRange,
  type Reply,
} from '@seaworthy/client/wire';
import { describe, expect, it } from 'vitest';

import { ClientCredit } from '../admission/client-credit.ts';
import type { WhenWritable } from '../admission/semaphore.ts';
import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { KvService } from './kv-service.ts';

const KEYS = 20_000;
const EVERYTHING: KeyRange = { key: new Uint8Array(0), end: new Uint8Array(0) };
const countAll = encodeTransaction({
  if: [],
  then: [{ do: 'get', range: EVERYTHING, limit: 0, revision: 0, reverse: false, want: 'count' }],
  else: [],
});

/**
 * Creates a leader and a follower with many keys. After that, the clock advances each time it is read, so that work is
 * split across ticks.
 */
function setUp() {
  const clock = new VirtualClock();
  const [leader, follower] = [new KvStateMachine(), new KvStateMachine()];
  const apply = leader.apply.bind(leader);
  const node = new FakeNode(leader, clock);
  leader.apply = (entries) => {
    follower.apply(entries);
    return apply(entries);
  };
  const [service] = [leader, follower].map((stateMachine) => {
    const options = { stateMachine, clock, limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS };
    return new KvService({ ...options, findUrl: () => null });
  }) as [KvService, KvService];
  service.attach(node);
  clock.runDeferred();
  const ask = (op: 'txn' | 'query', serializable = false): Reply[] => {
    const replies: Reply[] = [];
    const request = op === 'txn' ? ({ op, body: countAll } as const) : { op, body: countAll, serializable };
    service.execute(encodeCommand(request), (reply) => replies.push(reply), { caller: 'trusted' });
    return replies;
  };
  for (let count = 0; count < KEYS; count++) {
    const key = Buffer.from(`key ${(count * 7_919) % KEYS}`);
    service.execute(encodeCommand({ op: 'put', key, value: key }), () => undefined, { caller: 'trusted' });
    if (count % 1_000 === 0) clock.runDeferred();
  }
  clock.runDeferred();
  expect([leader.keys, follower.keys]).toEqual([KEYS, KEYS]);
  let looks = clock.monotonicNow();
  clock.monotonicNow = () => ++looks;
  return { clock, node, leader, follower, service, ask };
}

describe('SortedIndexBuilder', () => {
  it.each(['a range was read here before', 'no range was read before'])(
    'makes all replicas build their sorted index before a transaction needs it, if %s',
    (which) => {
      const { clock, leader, follower, ask } = setUp();
      if (which.startsWith('a range')) {
        const read = ask('query', true);
        clock.runDeferred();
        expect(read).toMatchObject([{ ok: true }]);
        expect([leader.keepsOrder, follower.store.keys.isInOrder]).toEqual([false, false]);
      }
      const { order } = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(follower.store.keys));
      let asked = 0;
      Object.defineProperty(follower.store.keys, 'order', {
        get: () => {
          // The index must already be built, so that applying the log entry takes no time.
          expect(follower.store.keys.isInOrder).toBe(true);
          asked++;
          return order?.get?.call(follower.store.keys) as unknown;
        },
      });
      const counted = ask('txn');
      clock.runDeferred();
      expect(counted).toMatchObject([{ ok: true, answer: { succeeded: true } }]);
      expect(asked).toBeGreaterThan(0);
    },
  );

  it('has the sorted index ready after a restart, once a log entry has asked for the index', async () => {
    const { clock, leader, ask } = setUp();
    const restored = new KvStateMachine();
    await restored.restore(leader.snapshot());
    expect(restored.store.keys.isInOrder).toBe(false);
    ask('txn');
    clock.runDeferred();
    await restored.restore(leader.snapshot());
    expect(restored.store.keys.isInOrder).toBe(true);
    expect(restored.query(countAll)).toEqual(leader.query(countAll));
    expect(restored.hash()).toBe(leader.hash());
  });

  it('lets a transaction be refused at once if there is no leader', () => {
    const { clock, node, ask } = setUp();
    node.role = 'follower';
    node.emit({ type: 'role', role: 'follower', leader: null, term: node.status().term });
    const before = node.proposals;
    expect(ask('txn')).toMatchObject([{ ok: false, refusal: { code: 'not_leader' } }]);
    clock.runDeferred();
    expect(node.proposals).toBe(before);
  });
});

describe('work on many keys', () => {
  it('is spread over ticks, and shared fairly between clients', () => {
    const { clock, service, ask } = setUp();
    ask('query');
    clock.runDeferred();
    const answered: string[] = [];
    for (const [client, count] of [
      ['greedy', 30],
      ['polite', 1],
    ] as const) {
      const whenWritable: WhenWritable = (run) => run(true);
      const query = encodeCommand({ op: 'query', body: countAll, serializable: true });
      for (let at = 0; at < count; at++)
        service.execute(query, () => answered.push(client), { caller: 'trusted', whenWritable });
    }
    expect(answered.length).toBeLessThan(5);
    clock.runDeferred();
    expect(answered).toHaveLength(31);
    expect(service.requests.get('query')).toBe(32);
    expect(answered.indexOf('polite')).toBeLessThan(6);
  });

  it('is spread over ticks when watches catch up', () => {
    const { clock, service } = setUp();
    const replies: Reply[] = [];
    for (let at = 0; at < 30; at++) {
      const range = { key: Buffer.from(`key ${at}`), end: null };
      const body = encodeWatch({ range, since: 1, waitMs: 30_000, previous: false, only: 'all' });
      service.execute(encodeCommand({ op: 'watch', body }), (reply) => replies.push(reply), {
        caller: 'trusted',
      });
    }
    expect(replies.length).toBeLessThan(5);
    clock.runDeferred();
    expect(replies.filter((reply) => reply.ok && reply.answer.succeeded)).toHaveLength(30);
  });

  it('enters the log gradually, so that it does not block other writes', () => {
    const { clock, node, service, ask } = setUp();
    ask('txn');
    clock.runDeferred();
    const before = node.proposals;
    const replies: Reply[][] = [];
    service.together(() => {
      for (let count = 0; count < 500; count++) replies.push(ask('txn'));
    });
    expect(node.proposals - before).toBe(1);
    const refused = replies.flat().filter((reply) => !reply.ok && reply.refusal.code === 'busy').length;
    expect(refused).toBeGreaterThan(100);
    const key = Buffer.from('a');
    service.execute(encodeCommand({ op: 'put', key, value: key }), () => undefined, { caller: 'trusted' });
    expect(node.proposals - before).toBe(2);
    clock.runDeferred();
    expect(replies.flat().filter(({ ok }) => ok)).toHaveLength(500 - refused);
  });

  it('is not throttled because of the delay that it causes to its own client', () => {
    const { clock, service } = setUp();
    let now = clock.monotonicNow();
    clock.monotonicNow = () => now;
    const caller = { door: 'websocket', from: '', credit: new ClientCredit() } as const;
    for (let page = 0; page < 20; page++) {
      now += 100;
      const query = encodeCommand({ op: 'query', body: countAll, serializable: false });
      service.execute(query, () => undefined, { caller });
      now += page < 10 ? 1 : 30;
      clock.runDeferred();
    }
    expect([caller.credit.isLight, service.bulkThrottle.share]).toEqual([true, 1]);
  });

  it('is estimated before it runs', () => {
    const { order } = setUp().leader.store.keys;
    const bounds = ['', 'key 1', 'key 1000', 'key 1001', 'key 5', 'z'].map((text) => Buffer.from(text));
    for (const from of bounds)
      for (const to of [...bounds, null])
        expect(order.count(from, to, 9_000)).toBe(Math.min(9_000, [...order.ascending(from, to, 0)].length));
  });
});
