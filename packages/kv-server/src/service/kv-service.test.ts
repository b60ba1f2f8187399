import { logIndex, nodeId, RaftError, term, type RaftErrorCode } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import {
  DEFAULT_LIMITS,
  encodeCommand,
  encodeTransaction,
  encodeWatch,
  stampTime,
  type Action,
  type Reply,
  type Request,
  type IdempotencyKey,
} from '@seaworthy/client/wire';
import { describe, expect, it } from 'vitest';

import { INITIAL_SETTINGS, type Settings } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode, notLeader } from '../testing/fake-node.ts';
import { KvService } from './kv-service.ts';
import { refusal } from './refusals.ts';
import type { KvServiceOptions } from './service-options.ts';

const text = (value: string): Uint8Array => new TextEncoder().encode(value);
const put = (key: string, value: string): Request => ({ op: 'put', key: text(key), value: text(value) });
const get = (key: string, serializable = false): Request => ({ op: 'get', key: text(key), serializable });

function setUp(options: Partial<KvServiceOptions> & { settings?: Settings } = {}) {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: (id) => (id === 'n2' ? 'http://two:7400' : null),
    ...options,
  });
  service.attach(node);
  clock.runDeferred();
  const { proposals: agreed } = node;
  node.proposals = 0;
  const start = (request: Request | Uint8Array, mark?: IdempotencyKey): Reply[] => {
    const replies: Reply[] = [];
    service.execute(
      request instanceof Uint8Array ? request : encodeCommand(request, mark),
      (reply) => replies.push(reply),
      { caller: 'trusted' },
    );
    return replies;
  };
  const run = (request: Request | Uint8Array, mark?: IdempotencyKey): Reply => {
    const replies = start(request, mark);
    clock.runDeferred();
    expect(replies).toHaveLength(1);
    return replies[0] as Reply;
  };
  return { clock, machine, node, service, start, run, agreed };
}

describe('KvService', () => {
  it('writes through the log, and answers a read once it has been confirmed', () => {
    const { run, node } = setUp();
    expect(run(put('a', '1'))).toMatchObject({ ok: true, answer: { succeeded: true, revision: 1 } });
    expect(run(get('a'))).toMatchObject({
      ok: true,
      answer: { succeeded: true, current: { value: text('1') } },
    });
    expect(run(get('b'))).toMatchObject({ ok: true, answer: { succeeded: false, current: null } });
    expect(node.proposals).toBe(1);
  });

  describe('writes that cannot be completed in time', () => {
    /**
     * Sends `count` writes from a connection that has many requests in flight, and returns the codes of the refusals.
     */
    const flood = ({ service }: ReturnType<typeof setUp>, count: number): string[] => {
      const refused: string[] = [];
      for (let left = count; left > 0; left--)
        service.execute(
          encodeCommand(put('a', '1')),
          (reply) => {
            if (!reply.ok) refused.push(reply.refusal.code);
          },
          { caller: 'trusted', isLightClient: false },
        );
      return refused;
    };

    it('are refused at once, based on how long recent writes took', () => {
      const all = setUp();
      all.node.held = true;
      expect(flood(all, 20_000)).toHaveLength(20_000 - 16_384);
      all.clock.advance(1_000);
      all.node.release();
      all.clock.runDeferred();
      expect(all.machine.revision).toBe(16_384);
      // The writes took twice as long as allowed.
      all.node.held = true;
      const refused = flood(all, 10_000);
      expect(refused.length).toBeGreaterThan(1_500);
      expect(new Set(refused)).toEqual(new Set(['busy']));
      // A light client, which has few requests in flight, is not refused.
      expect(all.start(put('b', '1'))).toEqual([]);
      all.clock.advance(10);
      all.node.release();
      all.node.held = true;
      expect(flood(all, 60_000)).toEqual([]);
      all.node.release();
    });

    it('are overtaken by a write of another client, but not by later requests of their own client', () => {
      const all = setUp();
      all.node.held = true;
      flood(all, 5_000);
      all.service.together(() => {
        flood(all, 1);
        all.service.execute(encodeCommand(get('a')), (reply) => order.push(reply), {
          caller: 'trusted',
          isLightClient: false,
        });
      });
      const order: Reply[] = [];
      const [polite] = [all.start(put('b', '1'))];
      all.node.release();
      expect(polite).toMatchObject([{ ok: true }]);
      expect(all.machine.revision).toBeLessThan(3_000);
      all.clock.runDeferred();
      expect(order).toMatchObject([{ ok: true, answer: { current: { version: 5_001 } } }]);
    });

    it('are refused without reading their body if the cluster makes no progress at all', () => {
      const { service, node, clock, start } = setUp();
      node.held = true;
      expect(start(put('a', '1'))).toEqual([]);
      clock.advance(2_000);
      expect(start(put('a', '2'))).toEqual([]);
      clock.advance(1);
      expect(start(put('a', '3'))).toMatchObject([{ refusal: { code: 'busy' } }]);
      expect(service.refuseUnread(1, 100, false)).toMatchObject({ code: 'busy' });
      expect(start(get('a', true))).toHaveLength(1);
      node.release();
      expect(start(put('a', '4'))).toEqual([]);
    });
  });

  describe('large writes', () => {
    const large = (key: string): Uint8Array =>
      encodeCommand({ op: 'put', key: text(key), value: new Uint8Array(1_000_000) });

    it('are queued, and small writes of other clients overtake them', () => {
      const { start, node, clock } = setUp();
      node.held = true;
      const replies = [large('a'), large('b'), large('c'), put('d', '1')].map((request) => start(request));
      expect(node.proposals).toBe(3);
      node.release();
      clock.runDeferred();
      expect(replies.map(([reply]) => (reply?.ok === true ? reply.answer.revision : null))).toEqual([
        1, 2, 4, 3,
      ]);
    });

    it('stay ahead of later requests of the same batch', () => {
      const { service, node, clock } = setUp();
      node.held = true;
      const order: string[] = [];
      const handle = (name: string, request: Uint8Array): void =>
        service.execute(request, (reply) => order.push(reply.ok ? name : reply.refusal.code), {
          caller: 'trusted',
        });
      handle('a', large('a'));
      handle('b', large('b'));
      service.together(() => {
        handle('large', large('c'));
        handle('small', encodeCommand(put('c', 'small')));
        handle('read', encodeCommand(get('c')));
      });
      handle('other', encodeCommand(put('d', '1')));
      node.release();
      clock.runDeferred();
      expect(order).toEqual(['a', 'b', 'other', 'large', 'small', 'read']);
    });
  });

  describe('requests that arrive together', () => {
    const from = (commands: readonly Uint8Array[]) => {
      const all = setUp();
      const replies: (Reply | null)[] = commands.map(() => null);
      const order: number[] = [];
      all.node.proposals = 0;
      const hand = (): void =>
        all.service.together(() => {
          for (const [at, command] of commands.entries())
            all.service.execute(
              command,
              (reply) => {
                replies[at] = reply;
                order.push(at);
              },
              { caller: 'trusted' },
            );
        });
      return { ...all, replies, order, hand };
    };

    it('share an entry of the log, and are answered in order', () => {
      const { hand, clock, node, replies, order, service } = from([
        encodeCommand(put('a', '1')),
        encodeCommand({ op: 'append', key: text('a'), value: text('2') }),
        encodeCommand({ op: 'delete', key: text('b') }),
      ]);
      hand();
      expect([node.proposals, service.inFlight]).toEqual([1, 3]);
      clock.runDeferred();
      expect(replies.map((reply) => reply?.ok === true && reply.answer.succeeded)).toEqual([
        true,
        true,
        false,
      ]);
      expect(replies.map((reply) => reply?.ok === true && reply.answer.revision)).toEqual([1, 2, 2]);
      expect([order, service.inFlight]).toEqual([[0, 1, 2], 0]);
    });

    it('are all refused if their entry is refused', () => {
      const { hand, clock, node, replies, service } = from(
        ['a', 'b'].map((key) => encodeCommand(put(key, '1'))),
      );
      node.error = notLeader('n2');
      hand();
      clock.runDeferred();
      expect(replies).toMatchObject([0, 1].map(() => ({ ok: false, refusal: { code: 'not_leader' } })));
      expect(service.refusals.get('not_leader')).toBe(2);
    });

    it('are split into separate entries around a request that opens a session', () => {
      const { hand, clock, node, replies } = from([
        encodeCommand(put('a', '1')),
        encodeCommand({ op: 'open-session' }),
        encodeCommand(put('a', '2')),
        encodeCommand(put('a', '3')),
      ]);
      hand();
      expect(node.proposals).toBe(3);
      clock.runDeferred();
      expect(replies.map((reply) => reply?.ok === true && reply.answer.revision)).toEqual([1, 1, 2, 3]);
    });

    it('are split into several entries if there are too many for one', () => {
      const { hand, clock, node, replies } = from([
        Uint8Array.of(17),
        ...Array.from({ length: 1_500 }, (_, at) => encodeCommand(put(`${at}`, '1'))),
        ...Array.from({ length: 3 }, (_, at) => encodeCommand(put(`${at}`, 'x'.repeat(100_000)))),
      ]);
      hand();
      expect(replies[0]).toMatchObject({ ok: false, refusal: { code: 'invalid_request' } });
      expect(node.proposals).toBe(3);
      clock.runDeferred();
      expect(replies.slice(1).every((reply) => reply?.ok === true)).toBe(true);
    });
  });

  it('answers a serializable read at once, even without a leader', () => {
    const { run, start, node } = setUp();
    run(put('a', '1'));
    node.error = notLeader(null);
    expect(start(get('a', true))).toMatchObject([{ ok: true, answer: { succeeded: true } }]);
    expect(run(get('a'))).toMatchObject({ ok: false, refusal: { code: 'not_leader' } });
  });

  it('names the leader and its client URL in a "not_leader" refusal', () => {
    const { run, node } = setUp();
    node.error = notLeader('n2');
    expect(run(put('a', '1'))).toMatchObject({
      refusal: { code: 'not_leader', leader: 'n2', leaderUrl: 'http://two:7400' },
    });
    node.error = notLeader('n3');
    expect(run(put('a', '1'))).toMatchObject({ refusal: { leader: 'n3', leaderUrl: null } });
  });

  it.each<[RaftErrorCode, string]>([
    ['outcome_unknown', 'outcome_unknown'],
    ['busy', 'busy'],
    ['stopped', 'shutting_down'],
    ['invalid_argument', 'internal'],
    ['corrupt_state', 'internal'],
  ])('reports the Raft error %s as %s', (code, expected) => {
    const { run, node } = setUp();
    node.error = new RaftError(code, 'why');
    expect(run(put('a', '1'))).toMatchObject({ refusal: { code: expected } });
  });

  it('redirects watches once it has been without a leader for a while', () => {
    const { clock, node, start } = setUp();
    const range = { key: text('a'), end: null };
    const body = encodeWatch({ range, since: 1, waitMs: 10_000, previous: false, only: 'all' });
    const lose = (leader: string | null): void =>
      node.emit({
        type: 'role',
        role: 'follower',
        term: term(2),
        leader: leader === null ? null : nodeId(leader),
      });
    lose(null);
    clock.advance(1_000);
    lose(null);
    const waiting = start({ op: 'watch', body });
    clock.advance(999);
    expect(waiting).toEqual([]);
    clock.advance(1);
    expect(waiting).toMatchObject([{ refusal: { code: 'not_leader' } }]);
    expect(start({ op: 'watch', body })).toMatchObject([{ refusal: { code: 'not_leader' } }]);
    lose('n2');
    expect(start({ op: 'watch', body })).toEqual([]);
  });

  it('keeps malformed and oversized requests out of the log', () => {
    const { run, node, service } = setUp({ limits: { ...DEFAULT_LIMITS, keyBytes: 3, valueBytes: 3 } });
    const unknown = encodeCommand(put('a', '1'));
    unknown[0] = 99;
    expect(run(unknown)).toMatchObject({ refusal: { code: 'unknown_operation' } });
    expect(run(Uint8Array.of(1))).toMatchObject({ refusal: { code: 'invalid_request' } });
    expect(run(put('abcd', '1'))).toMatchObject({ refusal: { code: 'key_too_long' } });
    expect(run(put('a', '1234'))).toMatchObject({ refusal: { code: 'value_too_large' } });
    // This is a command that only servers may propose.
    expect(run(Buffer.from([0xf0, 0x7b, 0x7d]))).toMatchObject({ ok: false });
    expect(node.proposals).toBe(0);
    expect(service.refusals.get('value_too_large')).toBe(1);
  });

  it('passes the whole request to the authorization check', () => {
    const { run, node } = setUp({
      authorise: ({ request }) => (request.op === 'get' ? null : refusal('invalid_request', 'read only')),
    });
    expect(run(put('a', '1'))).toMatchObject({ refusal: { message: 'read only' } });
    expect(run(get('a'))).toMatchObject({ ok: true });
    expect(node.proposals).toBe(0);
  });

  it('answers busy before it has a node, and when too many requests are waiting', () => {
    const clock = new VirtualClock();
    const service = new KvService({
      stateMachine: new KvStateMachine(),
      clock,
      limits: DEFAULT_LIMITS,
      settings: INITIAL_SETTINGS,
      findUrl: () => null,
    });
    const replies: Reply[] = [];
    service.execute(encodeCommand(put('a', '1')), (reply) => replies.push(reply), { caller: 'trusted' });
    expect(replies).toMatchObject([{ refusal: { code: 'busy' } }]);

    const { start, node } = setUp({ maxInFlight: 2 });
    node.held = true;
    const waiting = [start(put('a', '1')), start(get('a'))];
    expect(start(put('a', '2'))).toMatchObject([{ refusal: { code: 'busy' } }]);
    node.release();
    expect(waiting).toMatchObject([[{ ok: true }], [{ ok: true }]]);
  });

  it('refuses new requests while it drains, and finishes those in flight', async () => {
    const { start, node, service } = setUp();
    node.held = true;
    const first = start(put('a', '1'));
    service.refuseNew();
    expect(start(put('a', '2'))).toMatchObject([{ refusal: { code: 'shutting_down' } }]);
    const drained = service.drained();
    expect(first).toEqual([]);
    node.release();
    await drained;
    expect(first).toMatchObject([{ ok: true }]);
  });
});

describe('a follower', () => {
  const follow = ({ node, clock }: ReturnType<typeof setUp>, leader: string | null = 'n2'): void => {
    node.emit({
      type: 'role',
      role: 'follower',
      term: term(2),
      leader: leader === null ? null : nodeId(leader),
    });
    clock.runDeferred();
    node.proposals = 0;
  };

  it('refuses writes and names the leader, without proposing anything', () => {
    const all = setUp();
    follow(all);
    expect(all.run(put('a', '1'))).toMatchObject({
      refusal: { code: 'not_leader', leader: 'n2', leaderUrl: 'http://two:7400' },
    });
    expect([all.node.proposals, all.service.leads, all.service.leaderUrl]).toEqual([
      0,
      false,
      'http://two:7400',
    ]);
    follow(all, null);
    expect(all.run(put('a', '1'))).toMatchObject({ refusal: { leader: null, leaderUrl: null } });
    expect(all.run(get('a')), 'which needs no leader of its own').toMatchObject({ ok: true });
  });

  it('forwards a write if asked to, and does not stamp it with a log time of its own', () => {
    const all = setUp();
    all.clock.advance(500);
    all.run(put('a', '1'));
    all.clock.advance(1_000_000);
    follow(all);
    const replies: Reply[] = [];
    const claimed = encodeCommand(put('a', '2'));
    stampTime(claimed, 1e12);
    all.service.execute(claimed, (reply) => replies.push(reply), { caller: 'trusted', forwardWrites: true });
    all.clock.runDeferred();
    expect(replies).toMatchObject([{ ok: true, answer: { revision: 2 } }]);
    expect([all.node.proposals, all.machine.logTime]).toEqual([1, 500]);
  });

  it('removes the log time from a write that it stamped as the leader and forwards after being deposed', () => {
    const all = setUp();
    all.clock.advance(500);
    all.run(put('a', '1'));
    all.clock.advance(10_000);
    all.service.together(() => {
      for (const value of ['2', '3'])
        all.service.execute(encodeCommand(put('a', value)), () => undefined, { caller: 'trusted' });
    });
    all.node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    all.clock.runDeferred();
    expect([all.machine.revision, all.machine.logTime]).toEqual([3, 500]);
  });

  it('stamps a write with the time at which it enters the log, however long the write has waited', () => {
    const all = setUp();
    all.node.held = true;
    all.service.execute(encodeCommand(put('a', '1')), () => undefined, { caller: 'trusted' });
    all.clock.advance(700);
    all.node.release();
    expect(all.machine.logTime).toBe(700);
  });

  it('forwards all writes if configured to', () => {
    const all = setUp({ forwardWrites: true });
    follow(all);
    expect(all.run(put('a', '1'))).toMatchObject({ ok: true });
  });

  it('does not propose the settings that it was preparing while it was the leader', () => {
    const all = setUp();
    const { node, clock, machine } = all;
    const own = { ...INITIAL_SETTINGS, valueBytes: 77 };
    const service = new KvService({
      stateMachine: machine,
      clock,
      limits: DEFAULT_LIMITS,
      settings: own,
      findUrl: () => null,
    });
    node.held = true;
    service.attach(node);
    follow(all);
    node.release();
    clock.runDeferred();
    expect([node.proposals, machine.settings]).toEqual([0, INITIAL_SETTINGS]);
  });
});

describe('log time', () => {
  it('is the time in the log plus the time that has passed on the monotonic clock', () => {
    const { clock, machine, run } = setUp();
    clock.advance(1500);
    run(put('a', '1'));
    expect(machine.logTime).toBe(1500);
  });

  it('does not count the time during which this node was not the leader', () => {
    const { clock, machine, node, run } = setUp();
    clock.advance(1000);
    run(put('a', '1'));
    clock.advance(50_000);
    node.emit({ type: 'role', role: 'leader', term: term(2), leader: nodeId('n1') });
    clock.advance(10);
    run(put('a', '1'));
    expect(machine.logTime).toBe(1010);
  });

  it('jumps forward if an entry with a newer timestamp is applied later', () => {
    const { clock, machine, node, run } = setUp();
    const newer = encodeCommand(put('z', '9'));
    stampTime(newer, 99_000);
    machine.apply([{ index: logIndex(++node.index), term: term(1), kind: 'command', data: newer }]);
    clock.advance(5);
    run(put('a', '1'));
    expect(machine.logTime).toBe(99_000);
    clock.advance(5);
    run(put('a', '1'));
    expect(machine.logTime).toBe(99_005);
  });

  it('advances while a session exists, even if the leader receives no writes to stamp with the time', () => {
    const { clock, machine, node, run } = setUp();
    run({ op: 'open-session' });
    const { proposals } = node;
    // A forwarded write carries no time.
    const passedOn = encodeCommand(put('a', '1'));
    clock.advance(INITIAL_SETTINGS.sessionTtlMs / 2);
    machine.apply([{ index: logIndex(++node.index), term: term(1), kind: 'command', data: passedOn }]);
    expect(machine.logTime).toBeGreaterThanOrEqual(INITIAL_SETTINGS.sessionTtlMs / 4);
    expect(machine.sessions).toBe(1);
    clock.advance(2 * INITIAL_SETTINGS.sessionTtlMs);
    expect(machine.sessions).toBe(0);
    expect(node.proposals - proposals).toBeLessThan(7);
    const after = node.proposals;
    clock.advance(10 * INITIAL_SETTINGS.sessionTtlMs);
    expect(node.proposals, 'without a session').toBe(after);
  });

  it("advances to expire a lease, even if the leader's first attempts to write the time are refused as busy", () => {
    const { clock, machine, node, run } = setUp();
    const grant: Action = { do: 'grant', lease: 7, ttlMs: 1_000 };
    run({ op: 'txn', body: encodeTransaction({ if: [], then: [grant], else: [] }) });
    clock.advance(900);
    node.error = new RaftError('busy', 'a leadership transfer is in progress');
    clock.advance(500);
    expect(machine.leases).toBe(1);
    node.error = null;
    clock.advance(200);
    expect(machine.leases).toBe(0);
    const { proposals } = node;
    clock.advance(200);
    expect(node.proposals).toBe(proposals);
  });

  it('is no longer advanced by a node that becomes a follower or stops', () => {
    const { clock, node, run, service } = setUp();
    run({ op: 'open-session' });
    const { proposals } = node;
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    clock.advance(INITIAL_SETTINGS.sessionTtlMs);
    node.emit({ type: 'role', role: 'leader', term: term(3), leader: node.id });
    service.refuseNew();
    clock.advance(INITIAL_SETTINGS.sessionTtlMs);
    expect(node.proposals).toBe(proposals);
  });

  it('replaces any timestamp that a client has put into its command', () => {
    const { machine, run } = setUp();
    const claimed = encodeCommand(put('a', '1'));
    new DataView(claimed.buffer).setFloat64(8, 1e12, true);
    run(claimed);
    expect(machine.logTime).toBe(0);
  });
});

describe('settings', () => {
  const own = { ...INITIAL_SETTINGS, valueBytes: 77 };

  it('are proposed by the leader, once', () => {
    const { clock, machine, node, agreed } = setUp({ settings: own });
    expect(machine.settings).toEqual(own);
    // There are two proposals, for the settings and for the feature level.
    expect(agreed).toBe(2);
    node.emit({ type: 'role', role: 'leader', term: term(2), leader: node.id });
    clock.runDeferred();
    expect(node.proposals).toBe(0);
  });

  it('are proposed again later if the Raft node refuses them as busy', () => {
    const clock = new VirtualClock();
    const machine = new KvStateMachine();
    const node = new FakeNode(machine, clock);
    node.error = new RaftError('busy', 'too much');
    const service = new KvService({
      stateMachine: machine,
      clock,
      limits: DEFAULT_LIMITS,
      settings: own,
      findUrl: () => null,
    });
    service.attach(node);
    clock.advance(900);
    node.error = null;
    expect(machine.settings).toEqual(INITIAL_SETTINGS);
    clock.advance(200);
    expect(machine.settings).toEqual(own);
  });
});
