import {
  logIndex,
  nodeId,
  term,
  type Message,
  type NodeId,
  type PeerFacts,
  type TransportHandler,
} from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import type { PeerRejection } from '../hooks.ts';
import { MemoryNetwork, type MemoryNetworkOptions } from './memory-network.ts';
import type { MemoryTransport, MemoryTransportOptions } from './memory-transport.ts';

const [A, B, C] = ['a', 'b', 'c'].map(nodeId) as [NodeId, NodeId, NodeId];
const OFFER = {
  term: term(1),
  meta: { index: logIndex(1), term: term(1), id: 's1', configuration: configuration([A, B]) },
};

interface Told {
  readonly id: NodeId;
  readonly peer: NodeId;
  readonly objection: PeerRejection;
}

class World {
  readonly clock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly heard: string[] = [];
  readonly objections: Told[] = [];

  constructor(options: Partial<MemoryNetworkOptions> = {}) {
    this.network = new MemoryNetwork({ clock: this.clock, random: new SeededRandom(1), ...options });
  }

  create(id: NodeId, options: Partial<MemoryTransportOptions> = {}): MemoryTransport {
    return this.network.transport(id, {
      address: `${id}:1`,
      onObjection: (peer, objection) => void this.objections.push({ id, peer, objection }),
      ...options,
    });
  }

  async start(id: NodeId, options: Partial<MemoryTransportOptions> = {}): Promise<MemoryTransport> {
    const transport = this.create(id, options);
    await transport.start(this.handler(id));
    return transport;
  }

  handler(id: NodeId): TransportHandler {
    return {
      onMessage: (from) => void this.heard.push(`${from}${id}`),
      onSnapshotOffer: () => Promise.resolve(0),
      onSnapshot: () => Promise.resolve(),
      onUnreachable: () => undefined,
    };
  }

  /** Returns the result or error of `promise`, and the virtual time that it took to settle. */
  async outcome(promise: Promise<unknown>): Promise<{ readonly value: unknown; readonly tookMs: number }> {
    const startMs = this.clock.monotonicNow();
    let value: unknown;
    let isSettled = false;
    const settle = (result: unknown): void => {
      value = result;
      isSettled = true;
    };
    promise.then(settle, settle);
    await this.clock.advanceUntil(() => isSettled);
    return { value, tookMs: this.clock.monotonicNow() - startMs };
  }
}

function heartbeat(): Message {
  return { type: 'heartbeat-response', term: term(1), round: 1 };
}

async function* noChunks(): AsyncGenerator<Uint8Array, void, undefined> {
  // Intentionally empty.
}

const echo = (question: unknown, from: NodeId): Promise<unknown> => Promise.resolve({ question, from });

/** A judge that objects to a peer whose `home` fact differs from `home()`. */
function sameHome(home: () => string): (peer: NodeId, facts: PeerFacts) => PeerRejection | null {
  return (peer, facts) =>
    facts['home'] === home() ? null : { code: 'wrong_cluster', message: `${peer} is not from ${home()}` };
}

describe('questions in memory', () => {
  it('are answered after the delay of the links, even before any transport has started', async () => {
    const world = new World({ conditions: { minDelayMs: 10 } });
    const a = world.create(A, { answer: echo });
    const b = world.create(B, { answer: echo });
    await Promise.all([a.open(), b.open()]);
    expect(await world.outcome(a.ask('b:1', [1]))).toEqual({
      value: { question: [1], from: A },
      tookMs: 20,
    });
    expect((await world.outcome(a.ask('a:1', null))).value).toEqual({ question: null, from: A });
  });

  it('fail with the same error codes as over sockets', async () => {
    const limits = { maxQuestionBytes: 100 };
    const world = new World({ limits });
    const a = world.create(A);
    await expect(a.ask('b:1', 0)).rejects.toMatchObject({ code: 'closed' });
    await a.open();
    const busy = Object.assign(new Error('not now'), { retryable: true });
    await world.create(B, { answer: () => Promise.reject(busy) }).open();
    await world.create(C, { answer: () => Promise.resolve('x'.repeat(100)) }).open();
    const failures: [string, unknown, object][] = [
      ['nowhere:1', 0, { code: 'unreachable', retryable: true }],
      ['a:1', 0, { code: 'unsupported' }],
      ['b:1', 0, { code: 'refused', message: 'not now', retryable: true }],
      ['c:1', 0, { code: 'refused', message: 'the answer takes 103 bytes, but the limit is 100' }],
      ['b:1', 'x'.repeat(100), { code: 'too_large' }],
      ['b:1', undefined, { code: 'invalid_argument' }],
      ['b', 0, { code: 'invalid_argument' }],
    ];
    for (const [address, question, failure] of failures)
      expect((await world.outcome(a.ask(address, question))).value).toMatchObject(failure);
    await a.close();
    await expect(a.ask('b:1', 0)).rejects.toMatchObject({ code: 'closed' });
  });

  it.each([
    ['there', A, B],
    ['back', B, A],
  ])('get no answer when one direction of the link is cut (%s)', async (_way, from, to) => {
    const world = new World();
    const a = world.create(A);
    await a.open();
    await world.create(B, { answer: echo }).open();
    world.network.cut(from, to);
    const { value, tookMs } = await world.outcome(a.ask('b:1', 0, 700));
    expect(value).toMatchObject({ code: 'timeout', retryable: true });
    expect(tookMs).toBe(700);
    world.network.heal();
    expect((await world.outcome(a.ask('b:1', 0))).value).toEqual({ question: 0, from: A });
  });

  it('fail when the answering or the asking transport closes', async () => {
    const world = new World();
    const [a, b] = [world.create(A), world.create(B, { answer: () => new Promise(() => undefined) })];
    await Promise.all([a.open(), b.open()]);
    const first = a.ask('b:1', 0);
    void b.close();
    expect((await world.outcome(first)).value).toMatchObject({ code: 'closed' });
    const b2 = world.create(B, { answer: () => new Promise(() => undefined) });
    await b2.open();
    const second = a.ask('b:1', 0);
    void a.close();
    expect((await world.outcome(second)).value).toMatchObject({ code: 'closed' });
  });
});

describe('addresses in memory', () => {
  it('can be used by only one transport each', async () => {
    const world = new World();
    const a = await world.start(A);
    const late = world.create(B, { address: 'a:1' });
    await expect(late.open()).rejects.toMatchObject({ code: 'listen_failed' });
    await expect(late.start(world.handler(B))).rejects.toMatchObject({ code: 'listen_failed' });
    await a.close();
    await expect(late.open()).resolves.toBeUndefined();
  });

  it("come from a peer's own handshake, or else from the configuration", async () => {
    const world = new World();
    const a = await world.start(A);
    expect(a.addressOf(B)).toBeNull();
    a.setPeers(new Map([[B, 'b:9']]));
    expect(a.addressOf(B)).toBe('b:9');
    const b = await world.start(B);
    await world.clock.advanceUntil(() => a.peerFacts(B) !== undefined);
    expect(a.addressOf(B)).toBe('b:1');
    await b.close();
    await world.start(B, { address: 'b:2' });
    await world.clock.advanceUntil(() => a.addressOf(B) === 'b:2');
  });

  it('do not affect the links of a node that changes its id before it starts', async () => {
    const world = new World();
    const b2 = nodeId('b..2');
    const a = await world.start(A);
    const b = world.create(B, { answer: echo });
    await b.open();
    b.rename(b2);
    expect(() => b.rename('-' as NodeId)).toThrow('expected a node id');
    expect(b.id).toBe(b2);
    await b.start(world.handler(b2));
    expect(() => b.rename(B)).toThrow('id of a started transport cannot be changed');
    const exchange = (): readonly string[] => {
      world.heard.length = 0;
      a.send(b2, heartbeat());
      a.send(B, heartbeat());
      b.send(A, heartbeat());
      world.clock.advance(10);
      return world.heard;
    };
    expect(exchange()).toEqual(['ab..2', 'b..2a']);
    world.network.isolate(B);
    expect(exchange()).toEqual([]);
    world.network.partition([A, B], [C]);
    expect(exchange()).toHaveLength(2);
    world.network.partition([A], [b2]);
    expect(exchange()).toEqual([]);
    expect((await world.outcome(a.ask('b:1', 0))).value).toMatchObject({ code: 'timeout' });
  });
});

describe('judges in memory', () => {
  it.each([
    ['the one', A],
    ['the other', B],
  ])('block messages and snapshots in both directions when either node objects (%s)', async (_who, judge) => {
    const world = new World();
    const options = (id: NodeId): Partial<MemoryTransportOptions> => ({
      facts: { home: id },
      ...(id === judge ? { judge: sameHome(() => id) } : {}),
    });
    const [a, b] = [await world.start(A, options(A)), await world.start(B, options(B))];
    const refused = judge === A ? B : A;
    world.clock.advance(100);
    a.send(B, heartbeat());
    b.send(A, heartbeat());
    world.clock.advance(100);
    expect(world.heard).toEqual([]);
    const objection = { code: 'wrong_cluster', message: `${refused} is not from ${judge}` };
    expect(world.objections).toEqual([{ id: refused, peer: judge, objection }]);
    expect((judge === A ? a : b).peerFacts(refused)).toBeUndefined();
    expect((await world.outcome(a.sendSnapshot(B, OFFER, noChunks))).value).toMatchObject(objection);
    expect((await world.outcome(b.sendSnapshot(A, OFFER, noChunks))).value).toMatchObject(objection);
  });

  it("are consulted again after a pause, with the peer's current facts", async () => {
    const world = new World();
    let home = 'there';
    const a = await world.start(A, { facts: () => ({ home }) });
    const b = await world.start(B, { judge: sameHome(() => 'here') });
    await world.clock.advanceUntil(() => world.objections.length === 3);
    expect(world.clock.monotonicNow()).toBeGreaterThan(2_000);
    home = 'here';
    await world.clock.advanceUntil(() => b.peerFacts(A) !== undefined);
    expect(b.peerFacts(A)).toEqual({ home: 'here' });
    a.send(B, heartbeat());
    world.clock.advance(10);
    expect(world.heard).toEqual(['ab']);
    // Facts that change later are sent when the nodes reconnect.
    home = 'there';
    world.network.cut(A, B);
    world.clock.advance(100);
    world.network.heal();
    world.clock.advance(100);
    a.send(B, heartbeat());
    world.clock.advance(10);
    expect(world.heard).toEqual(['ab', 'ab']);
    world.network.cut(A, B);
    world.clock.advance(5_000);
    world.network.heal();
    a.send(B, heartbeat());
    world.clock.advance(100);
    expect(world.heard).toEqual(['ab', 'ab']);
    expect(world.objections).toHaveLength(4);
  });
});

describe('two processes with the same id in memory', () => {
  const newest = { starts: 1 };
  /** Like the server's judge, this refuses a peer whose start count is lower than the highest count seen so far. */
  const judge = (_peer: NodeId, { start }: PeerFacts): PeerRejection | null => {
    if (Number(start) < newest.starts) return { code: 'outdated', message: 'an earlier start' };
    newest.starts = Number(start);
    return null;
  };

  it('disconnect each other, and the older process is judged again', async () => {
    const world = new World();
    const a = await world.start(A, { judge });
    const b = await world.start(B, { facts: { start: '1' } });
    world.clock.advance(10);
    const copy = world.create(C, { facts: { start: '2' } });
    copy.rename(B);
    await copy.start(world.handler(nodeId('copy')));
    world.clock.advance(10);
    b.send(A, heartbeat());
    world.clock.advance(10);
    expect(world.heard).toEqual([]);
    copy.send(A, heartbeat());
    world.clock.advance(10);
    expect(world.heard).toEqual(['ba']);
    world.clock.advance(100);
    expect(world.objections).toMatchObject([{ id: B, peer: A }]);
    await b.close();
    a.send(B, heartbeat());
    world.clock.advance(10);
    expect(world.heard.at(-1)).toBe('acopy');
    // The two processes have separate links.
    world.network.isolate(B);
    copy.send(A, heartbeat());
    world.clock.advance(10);
    expect(world.heard.at(-1)).toBe('ba');
    await expect(world.create(C, { address: 'c:2' }).start(world.handler(C))).rejects.toMatchObject({
      code: 'listen_failed',
    });
  });

  it('are told apart by the address that the sender has for their id', async () => {
    const world = new World();
    const a = await world.start(A, { knows: [] });
    await world.start(B, { address: 'b:1' });
    const copy = world.create(C, { address: 'b:2' });
    copy.rename(B);
    await copy.start(world.handler(nodeId('copy')));
    const send = (): void => {
      a.send(B, heartbeat());
      world.clock.advance(10);
    };
    a.setPeer(B, 'b:1');
    send();
    a.setPeers(new Map([[B, 'b:2']]));
    send();
    a.removePeer(B);
    send();
    expect(world.heard).toEqual(['ab', 'acopy']);
  });
});

describe('a transport in memory', () => {
  it('neither shakes hands nor judges peers while its process is paused', async () => {
    const world = new World();
    let isAwake = false;
    const a = await world.start(A, { isAwake: () => isAwake });
    const b = await world.start(B);
    world.clock.advance(5_000);
    expect([a.peerFacts(B), b.peerFacts(A)]).toEqual([undefined, undefined]);
    isAwake = true;
    world.clock.advance(2_000);
    expect([a.peerFacts(B), b.peerFacts(A)]).toEqual([{}, {}]);
  });

  it('still accepts an object of strings as the facts', async () => {
    const world = new World();
    const facts = { address: 'a:1', client: 'http://a' };
    const transport = world.network.transport(A, facts);
    expect(transport.facts).toEqual(facts);
    await transport.open();
    await expect(world.create(B, { address: 'a:1' }).open()).resolves.toBeUndefined();
  });
});
