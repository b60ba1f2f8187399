import { createHash, createHmac } from 'node:crypto';

import { nodeId, type NodeId } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { buildFrame, openFrame } from '../codec/frame.ts';
import { buildJsonFrame, readJsonBody } from '../codec/json.ts';
import { TransportError, type TransportErrorCode } from '../errors.ts';
import { AcceptorHandshake, DiallerHandshake, type Channel, type Identity } from './handshake.ts';
import { NO_SECRET, OptionalSecret } from './optional-secret.ts';

const [A, B, C] = ['a', 'b', 'c'].map(nodeId) as [NodeId, NodeId, NodeId];
const MAX_BYTES = 2_000;
const random = new SeededRandom(5);

function identity(id: NodeId, change: Partial<Identity> = {}): Identity {
  return {
    id,
    clusterId: 'x',
    secret: Buffer.from('secret'),
    facts: { id },
    silenceLimits: '500/4',
    ...change,
  };
}

function dialler(me = identity(A), to = B, channel: Channel = 'messages'): DiallerHandshake {
  return new DiallerHandshake(me, to, channel, random, MAX_BYTES);
}

function acceptor(me = identity(B), channel: Channel = 'messages'): AcceptorHandshake {
  return new AcceptorHandshake(me, channel, (id) => id === A || id === C, random, MAX_BYTES);
}

function failure(run: () => unknown): TransportErrorCode | 'none' {
  try {
    run();
    return 'none';
  } catch (error) {
    if (error instanceof TransportError) return error.code;
    throw error;
  }
}

/** Runs the handshake on both sides until it completes. */
function shakeHands(a: DiallerHandshake, b: AcceptorHandshake) {
  const welcome = b.receive(a.greeting()).send as Uint8Array;
  const proof = a.receive(welcome).send as Uint8Array;
  const atB = b.receive(proof);
  const atA = a.receive(atB.send as Uint8Array);
  return { atA: atA.done, atB: atB.done };
}

describe('an optional secret', () => {
  const optional = (id: NodeId): Identity => identity(id, { optionalSecret: new OptionalSecret(() => true) });
  const without = (id: NodeId): Identity =>
    identity(id, { secret: NO_SECRET, facts: { id, peerAddress: 'elsewhere:1' } });

  it('accepts a node without the secret on both sides, but not the address that it claims', () => {
    const { atA } = shakeHands(dialler(optional(A)), acceptor(without(B)));
    const { atB } = shakeHands(dialler(without(A)), acceptor(optional(B)));
    expect([atA?.lacksSecret, atA?.facts, atB?.lacksSecret, atB?.facts]).toEqual([
      true,
      { id: 'b' },
      true,
      { id: 'a' },
    ]);
  });

  it('refuses a different secret', () => {
    const other = identity(A, { secret: Buffer.from('guess') });
    expect(failure(() => shakeHands(dialler(other), acceptor(optional(B))))).toBe('unauthenticated');
  });

  it.each([
    ['dialled', (me: Identity) => shakeHands(dialler(me), acceptor(identity(B)))],
    [
      'was dialled',
      (me: Identity) =>
        shakeHands(
          dialler(identity(B), A),
          new AcceptorHandshake(me, 'messages', () => true, random, MAX_BYTES),
        ),
    ],
  ])('is required of a node that proved it when this node %s', (_how, meet) => {
    const me = optional(A);
    meet(me);
    const accepting = new AcceptorHandshake(me, 'messages', () => true, random, MAX_BYTES);
    expect(failure(() => shakeHands(dialler(without(B), A), accepting))).toBe('unauthenticated');
    expect(failure(() => shakeHands(dialler(me), acceptor(without(B))))).toBe('unauthenticated');
  });
});

describe('the handshake', () => {
  it('authenticates both sides to each other', () => {
    expect(shakeHands(dialler(), acceptor())).toEqual({
      atA: { from: B, channel: 'messages', facts: { id: 'b' }, messageTypes: 19, hasSameLimits: true },
      atB: { from: A, channel: 'messages', facts: { id: 'a' }, messageTypes: 19, hasSameLimits: true },
    });
  });

  it('succeeds between nodes with different limits for silence, and reports the difference', () => {
    const { atA, atB } = shakeHands(dialler(identity(A, { silenceLimits: '100/4' })), acceptor());
    expect([atA?.hasSameLimits, atB?.hasSameLimits]).toEqual([false, false]);
  });

  it.each(['checksums', 'control'])('refuses a node whose greeting lacks %s, on both sides', (field) => {
    const without = (frame: Uint8Array): Uint8Array =>
      buildJsonFrame('greeting', {
        ...readJsonBody('greeting', openFrame(frame).body, MAX_BYTES),
        [field]: undefined,
      });
    const a = dialler();
    expect(() => acceptor().receive(without(a.greeting()))).toThrow('the release of a is too old');
    const welcome = acceptor().receive(a.greeting()).send as Uint8Array;
    expect(() => a.receive(without(welcome))).toThrow('the release of b is too old');
  });

  it('adds only one field to the greeting of 0.6.0, which ignores it, so that both releases work in one cluster', () => {
    const ones = { uint32: () => 0x11111111 };
    const a = new DiallerHandshake(identity(A), B, 'messages', ones, MAX_BYTES);
    const { body } = openFrame(a.greeting());
    expect(Buffer.from(body).toString()).toBe(
      '{"version":2,"cluster":"x","from":"a","to":"b","channel":"messages",' +
        '"nonce":"11111111111111111111111111111111","facts":{"id":"a"},' +
        '"checksums":"crc32","control":"500/4","messageTypes":19}',
    );
  });

  it('takes a node that names no number of message types to know the first 17', () => {
    const fields = readJsonBody('greeting', openFrame(dialler().greeting()).body, MAX_BYTES);
    const greeting = buildJsonFrame('greeting', { ...fields, messageTypes: undefined });
    const b = acceptor();
    const proof = createHmac('sha256', 'secret').update('dialler');
    for (const frame of [greeting, b.receive(greeting).send as Uint8Array])
      proof.update(createHash('sha256').update(frame).digest());
    expect(b.receive(buildFrame('proof', proof.digest())).done?.messageTypes).toBe(17);
  });

  it('keeps using the node id that it began with, even if the id changes', () => {
    const me = { ...identity(A) };
    const [a, b] = [dialler(me), acceptor()];
    const welcome = b.receive(a.greeting()).send as Uint8Array;
    me.id = C;
    expect(a.receive(welcome).send).not.toBeNull();
  });

  it('allows an unnamed recipient only on the question channel', () => {
    const a = new DiallerHandshake(identity(nodeId('x')), null, 'question', random, MAX_BYTES);
    expect(shakeHands(a, acceptor(identity(B), 'question'))).toEqual({
      atA: { from: B, channel: 'question', facts: {}, messageTypes: 19, hasSameLimits: true },
      atB: { from: 'x', channel: 'question', facts: {}, messageTypes: 19, hasSameLimits: true },
    });
    const messages = new DiallerHandshake(identity(A), null, 'messages', random, MAX_BYTES);
    expect(failure(() => acceptor().receive(messages.greeting()))).toBe('bad_frame');
    const question = new DiallerHandshake(identity(A), null, 'question', random, MAX_BYTES);
    expect(failure(() => acceptor().receive(question.greeting()))).toBe('bad_frame');
  });

  it('works without a secret', () => {
    const secret = new Uint8Array(0);
    expect(shakeHands(dialler(identity(A, { secret })), acceptor(identity(B, { secret }))).atB?.from).toBe(A);
  });

  it.each<[string, () => unknown, TransportErrorCode]>([
    [
      'another cluster',
      () => shakeHands(dialler(identity(A, { clusterId: 'y' })), acceptor()),
      'wrong_cluster',
    ],
    [
      'another secret',
      () => shakeHands(dialler(identity(A, { secret: Buffer.from('guess') })), acceptor()),
      'unauthenticated',
    ],
    [
      'no secret',
      () => shakeHands(dialler(identity(A, { secret: new Uint8Array(0) })), acceptor()),
      'unauthenticated',
    ],
    ['a stranger', () => shakeHands(dialler(identity(nodeId('d'))), acceptor()), 'unknown_node'],
    [
      'somebody who looks for another node',
      () => shakeHands(dialler(identity(A), C), acceptor()),
      'unknown_node',
    ],
    ['a node that has its own id', () => shakeHands(dialler(identity(B), B), acceptor()), 'unknown_node'],
    ['another channel', () => shakeHands(dialler(identity(A), B, 'snapshot'), acceptor()), 'bad_frame'],
  ])('refuses %s', (_what, run, code) => {
    expect(failure(run)).toBe(code);
  });

  it('detects that a different node answers at the address of the expected peer', () => {
    const a = dialler();
    const c = dialler(identity(C), A);
    expect(failure(() => a.receive(c.greeting()))).toBe('unknown_node');
  });

  it('refuses a proof that was recorded earlier', () => {
    const a = dialler();
    const first = acceptor();
    const proof = a.receive(first.receive(a.greeting()).send as Uint8Array).send as Uint8Array;
    expect(failure(() => first.receive(proof))).toBe('none');
    const second = acceptor();
    second.receive(a.greeting());
    expect(failure(() => second.receive(proof))).toBe('unauthenticated');
  });

  it("fails if the dialler's own proof is sent back to it as the answer", () => {
    const a = dialler();
    const proof = a.receive(acceptor().receive(a.greeting()).send as Uint8Array).send as Uint8Array;
    expect(failure(() => a.receive(proof))).toBe('unauthenticated');
  });

  it('never sends the secret', () => {
    const a = dialler();
    const welcome = acceptor().receive(a.greeting()).send as Uint8Array;
    const proof = a.receive(welcome).send as Uint8Array;
    for (const frame of [a.greeting(), welcome, proof])
      expect(Buffer.from(frame).includes('secret')).toBe(false);
  });

  it('distinguishes a different protocol version from a malformed greeting', () => {
    const fields = readJsonBody('greeting', openFrame(dialler().greeting()).body, MAX_BYTES);
    const altered = (change: object): Uint8Array => buildJsonFrame('greeting', { ...fields, ...change });
    expect(failure(() => acceptor().receive(altered({ version: 3, cluster: 5 })))).toBe('wrong_version');
    for (const change of [
      { version: '1' },
      { cluster: 5 },
      { from: '' },
      { to: '-' },
      { nonce: 'short' },
      { facts: [] },
      { facts: { a: 1 } },
      { padding: 'x'.repeat(MAX_BYTES) },
    ])
      expect([change, failure(() => acceptor().receive(altered(change)))]).toEqual([change, 'bad_frame']);
  });

  it('fails with a typed error on garbage input', async () => {
    const greeting = dialler().greeting();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), fc.nat(), (bytes, bit) => {
        expect(failure(() => acceptor().receive(bytes))).not.toBe('none');
        const flipped = new Uint8Array(greeting);
        const place = (bit >> 3) % flipped.byteLength;
        flipped[place] = (flipped[place] ?? 0) ^ (1 << (bit & 7));
        failure(() => acceptor().receive(flipped));
        const b = acceptor();
        b.receive(greeting);
        expect(failure(() => b.receive(buildFrame('proof', bytes)))).not.toBe('none');
      }),
      { numRuns: 500 },
    );
  });
});
