import {
  logIndex,
  term,
  type Message,
  type NodeId,
  type PeerFacts,
  type TransportHandler,
} from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { buildJsonFrame } from '../codec/json.ts';
import { turnClock } from '../turn-clock.test.support.ts';
import { formatAddress } from '../address.ts';
import type { TransportError } from '../errors.ts';
import type { PeerRejection } from '../hooks.ts';
import type { WebSocketTransportOptions } from '../options.ts';
import { mutualTls } from '../testing/certificate.test.support.ts';
import { A, B, C, SocketWorld } from '../testing/socket-world.test.support.ts';
import type { WebSocketTransport } from '../web-socket-transport.ts';

const HEARTBEAT: Message = { type: 'heartbeat-response', term: term(1), round: 1 };
const OFFER = {
  term: term(1),
  meta: { index: logIndex(1), term: term(1), id: 's1', configuration: configuration([A, B]) },
};
const LIMITS = { minBackoffMs: 5, maxBackoffMs: 20 };
const APART: PeerRejection = { code: 'wrong_cluster', message: 'born apart' };
const OLD: PeerRejection = { code: 'outdated', message: 'an older copy of you was here after you' };

interface TestNode {
  readonly transport: WebSocketTransport;
  readonly warnings: TransportError[];
  readonly heard: string[];
  readonly judged: [NodeId, PeerFacts][];
  readonly objections: [NodeId, PeerRejection][];
  verdict: PeerRejection | null;
}

const tls = mutualTls();

describe.each([
  ['plain', { secret: 'for your ears only' }],
  ['with mutual TLS', tls === null ? null : { tls }],
])('admission of peers, %s,', (_what, defaults) => {
  let world: SocketWorld;

  beforeEach((context) => {
    if (defaults === null) context.skip('no openssl here');
    world = new SocketWorld({ clock: turnClock, limits: LIMITS, ...defaults });
  });
  afterEach(() => world.close());

  function create(id: NodeId, options: Partial<WebSocketTransportOptions> = {}): TestNode {
    const node: Omit<TestNode, 'transport'> = {
      warnings: [],
      heard: [],
      judged: [],
      objections: [],
      verdict: null,
    };
    const transport = world.create(id, {
      facts: { id },
      onWarning: (warning) => node.warnings.push(warning),
      judge: (peer, facts) => {
        node.judged.push([peer, facts]);
        return node.verdict;
      },
      onObjection: (peer, objection) => node.objections.push([peer, objection]),
      ...options,
    });
    return Object.assign(node, { transport });
  }

  function handler({ heard }: TestNode): TransportHandler {
    return {
      onMessage: (from) => void heard.push(from),
      onSnapshotOffer: (from) => {
        heard.push(`snapshot of ${from}`);
        return Promise.resolve(0);
      },
      onSnapshot: () => Promise.resolve(),
      onUnreachable: () => undefined,
    };
  }

  /** Starts both nodes, which dial each other. If `isMutual` is false, only `a` dials. */
  async function meet(a: TestNode, b: TestNode, isMutual = true): Promise<void> {
    await b.transport.start(handler(b));
    a.transport.setPeer(B, formatAddress(b.transport.address()));
    if (!isMutual) b.transport.setPeers(new Map([[A, null]]));
    await a.transport.start(handler(a));
    if (isMutual) b.transport.setPeer(A, formatAddress(a.transport.address()));
  }

  const chatter = (a: TestNode, b: TestNode) => (): void => {
    a.transport.send(B, HEARTBEAT);
    b.transport.send(A, HEARTBEAT);
  };

  it('shows each side the facts of the other side before any message is delivered', async () => {
    const [a, b] = [create(A), create(B)];
    await meet(a, b, false);
    await until('a message', () => {
      a.transport.send(B, HEARTBEAT);
      return b.heard.length > 0;
    });
    expect([a.judged, b.judged]).toEqual([[[B, { id: 'b' }]], [[A, { id: 'a' }]]]);
    await a.transport.sendSnapshot(B, OFFER, noChunks);
    expect([a.judged.length, b.judged.length]).toEqual([2, 2]);
    // B warns because it was not given the address of A.
    expect([a.warnings, b.warnings]).toMatchObject([[], [{ code: 'unreachable', peer: A }]]);
  });

  it.each([
    ['who dials', APART],
    ['who dials', OLD],
    ['who is dialled', APART],
    ['who is dialled', OLD],
  ])('fails if one side objects (the side %s, objection: %j)', async (who, objection) => {
    const [a, b] = [create(A), create(B)];
    const [judge, judged] = who === 'who dials' ? [a, b] : [b, a];
    judge.verdict = objection;
    await meet(a, b, false);
    const talk = chatter(a, b);
    await until('several attempts', () => {
      talk();
      return judged.objections.length >= 4;
    });
    const judgeId = judge === a ? A : B;
    expect(new Set(judged.objections.map((each) => JSON.stringify(each)))).toEqual(
      new Set([JSON.stringify([judgeId, objection])]),
    );
    expect([a.heard, b.heard, judge.objections]).toEqual([[], [], []]);
    expect(judge.transport.peerFacts(judge === a ? B : A)).toBeUndefined();
    // Every attempt fails in the same way, and the warning is raised only once.
    const { code, message } = objection;
    expect(judge.warnings).toMatchObject([{ code, message, retryable: false, peer: judge === a ? B : A }]);
    expect(a.warnings).toMatchObject([{ code, peer: B }]);
    await expect(a.transport.sendSnapshot(B, OFFER, noChunks)).rejects.toMatchObject({ code, peer: B });
    expect(b.heard).toEqual([]);
    // An objection is not permanent.
    judge.verdict = null;
    await until('a message', () => {
      talk();
      return b.heard.includes('a');
    });
  });

  it('tells both sides of the objection when both object', async () => {
    const [a, b] = [create(A), create(B)];
    [a.verdict, b.verdict] = [APART, OLD];
    await meet(a, b);
    await until('the objections', () => a.objections.length > 1 && b.objections.length > 1);
    expect([a.objections[0], b.objections[0]]).toEqual([
      [B, OLD],
      [A, APART],
    ]);
    expect([...a.heard, ...b.heard]).toEqual([]);
  });

  it('does not treat a refusal from an unauthenticated node as an objection', async () => {
    const [a, b] = [create(A), create(B, { clusterId: 'other' })];
    await meet(a, b);
    const refused = ({ warnings }: TestNode): boolean =>
      warnings.some(({ code }) => code === 'wrong_cluster');
    await until('the refusals', () => refused(a) && refused(b));
    expect([a.judged, a.objections, b.judged, b.objections]).toEqual([[], [], [], []]);
  });

  it('asks for the facts at each handshake, and reports when they are unavailable', async () => {
    let facts: () => PeerFacts = () => ({ n: '1' });
    const [a, b] = [create(A, { facts: () => facts() }), create(B)];
    await meet(a, b, false);
    await until('the introduction', () => b.judged.length === 1);
    facts = () => ({ n: '2' });
    await a.transport.sendSnapshot(B, OFFER, noChunks);
    expect(b.judged).toEqual([
      [A, { n: '1' }],
      [A, { n: '2' }],
    ]);
    const wrong: (() => PeerFacts)[] = [
      () => {
        throw new Error('not yet');
      },
      () => ({ n: 3 }) as unknown as PeerFacts,
      () => ({ n: 'x'.repeat(20_000) }),
    ];
    for (const each of wrong) {
      facts = each;
      await expect(a.transport.sendSnapshot(B, OFFER, noChunks)).rejects.toMatchObject({
        code: 'invalid_argument',
      });
    }
    expect(b.judged).toHaveLength(2);
  });

  it('tells peers to retry until the transport has started', async () => {
    const [a, b] = [create(A), create(B)];
    await b.transport.open();
    a.transport.setPeer(B, formatAddress(b.transport.address()));
    await a.transport.start(handler(a));
    await until('the refusal', () => a.warnings.length > 0);
    expect(a.warnings).toMatchObject([{ code: 'busy', retryable: true, peer: B }]);
    expect(b.judged).toEqual([]);
    expect(b.warnings, 'who misses this node').toMatchObject([{ code: 'busy', peer: A }]);
    b.transport.setPeer(A, formatAddress(a.transport.address()));
    await b.transport.start(handler(b));
    const talk = chatter(a, b);
    await until('messages both ways', () => {
      talk();
      return a.heard.length > 0 && b.heard.length > 0;
    });
  });

  it('uses the id that a node has when it starts', async () => {
    const b = create(B);
    await b.transport.open();
    const a = create(A, { peers: { c: formatAddress(b.transport.address()) } });
    await a.transport.open();
    a.transport.rename(C);
    expect(() => a.transport.rename('-' as NodeId)).toThrow('expected a node id');
    b.transport.setPeers(new Map([[C, null]]));
    await b.transport.start(handler(b));
    a.transport.setPeer(B, formatAddress(b.transport.address()));
    await a.transport.start(handler(a));
    expect(() => a.transport.rename(A)).toThrow('id of a started transport cannot be changed');
    await until('the message', () => {
      a.transport.send(B, HEARTBEAT);
      return b.heard.length > 0;
    });
    expect(b.heard[0]).toBe(C);
    expect(a.transport.links().map(({ peer }) => peer)).toEqual([B]);
  });
});

describe('a node whose release is too old', () => {
  const world = new SocketWorld({ clock: turnClock });
  afterEach(() => world.close());

  it('is told what to do, and the node that refuses it warns with the same advice', async () => {
    const warnings: TransportError[] = [];
    const b = world.create(B, { onWarning: (warning) => void warnings.push(warning) });
    b.setPeers(new Map([[A, null]]));
    await b.start(handlerOfNothing);
    const socket = new WebSocket(`ws://127.0.0.1:${b.address().port}/raft/v1/messages`);
    const about = { version: 2, cluster: 'test', from: A, to: B, channel: 'messages', facts: {} };
    const greeting = buildJsonFrame('greeting', { ...about, nonce: '1'.repeat(32), checksums: 'crc32' });
    socket.on('open', () => socket.send(greeting));
    const closed = await new Promise((resolve) => {
      socket.on('close', (code, reason) => resolve([code, reason.toString()]));
    });
    const message =
      'the release of a is too old for a rolling upgrade: stop all nodes, then upgrade them all';
    expect(closed).toEqual([4426, message]);
    await until('the warning', () => warnings.length > 0);
    expect(warnings).toMatchObject([{ code: 'wrong_version', peer: A, message }]);
  });
});

const handlerOfNothing: TransportHandler = {
  onMessage: () => undefined,
  onSnapshotOffer: () => Promise.resolve(0),
  onSnapshot: () => Promise.resolve(),
  onUnreachable: () => undefined,
};

async function* noChunks(): AsyncGenerator<Uint8Array, void, undefined> {
  // Intentionally empty.
}
