import { EventEmitter } from 'node:events';

import { nodeId, term, type TransportHandler } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it, vi } from 'vitest';
import type { WebSocket } from 'ws';

import { encodeMessages } from '../codec/frame.ts';
import { Connection } from '../connection/connection.ts';
import { DEFAULT_TRANSPORT_LIMITS } from '../limits.ts';
import { receiveMessages } from './inbound-messages.ts';
import { LinkMonitor } from './link-monitor.ts';

const PEER = nodeId('peer');
const HEARTBEAT = encodeMessages([{ type: 'heartbeat-response', term: term(1), round: 0 }]);
const DEAF = { onMessage: () => undefined } as unknown as TransportHandler;

/** Two nodes with a connection in each direction. */
function setUp(hasTraffic: boolean, limits = DEFAULT_TRANSPORT_LIMITS) {
  const clock = new VirtualClock();
  const [a, b] = [new LinkMonitor(clock, limits), new LinkMonitor(clock, limits)];
  const connect = (from: LinkMonitor, to: LinkMonitor) => {
    const wire = { isDead: false, extraFrames: 0, delayMs: 0, stalledUntil: 0 };
    const carry = (end: EventEmitter, event: string, frame?: Uint8Array): void => {
      if (frame !== HEARTBEAT) wire.extraFrames++;
      if (wire.isDead) return;
      const delayMs = Math.max(wire.delayMs, wire.stalledUntil - clock.monotonicNow());
      if (delayMs === 0) end.emit(event, frame, true);
      else clock.schedule(delayMs, () => end.emit(event, frame, true));
    };
    const wrap = (near: EventEmitter, far: EventEmitter): Connection => {
      const socket = Object.assign(
        near.on('ping', () => carry(far, 'pong')),
        {
          readyState: 1,
          bufferedAmount: 0,
          send: (frame: Uint8Array) => carry(far, 'message', frame),
          ping: () => carry(far, 'ping'),
          terminate: () => near.emit('close', 1006, ''),
        },
      );
      const connection = new Connection(socket as unknown as WebSocket, PEER, clock, limits);
      connection.noteBytes();
      return connection;
    };
    const [near, far] = [new EventEmitter(), new EventEmitter()];
    const [dialled, accepted] = [wrap(near, far), wrap(far, near)];
    dialled.keepAlive();
    accepted.keepAlivePassively();
    receiveMessages(accepted, PEER, DEAF, { onNotice: () => undefined, onRedial: () => to.onRedial(PEER) });
    to.add(PEER, 'inbound', accepted);
    from.add(PEER, 'outbound', dialled);
    return Object.assign(wire, { dialled, accepted });
  };
  const [there, back] = [connect(a, b), connect(b, a)];
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      clock.advance(100);
      if (hasTraffic) for (const { dialled } of [there, back]) dialled.send(HEARTBEAT);
      await Promise.resolve();
    }
  };
  return { clock, a, there, back, pass };
}

describe.each([
  ['with traffic', true],
  ['without traffic', false],
])('a link %s', (_, hasTraffic) => {
  const STARTS = [3_000, 3_100, 3_400, 3_600, 3_700, 3_800, 3_900];

  it('needs few timers and pings, and sends keepalives only while it is idle', async () => {
    const { clock, there, pass } = setUp(hasTraffic);
    await pass(2_000);
    const schedule = vi.spyOn(clock, 'schedule');
    there.extraFrames = 0;
    await pass(30_000);
    expect([schedule.mock.calls.length, there.extraFrames]).toEqual([120, hasTraffic ? 2 : 62]);
  });

  it.each(STARTS)('is abandoned within 2.5 s if it dies at %i ms, in one direction or both', async (atMs) => {
    for (const isBoth of [false, true]) {
      const { there, back, pass } = setUp(hasTraffic);
      await pass(atMs);
      [there.isDead, back.isDead] = [true, isBoth];
      await pass(hasTraffic ? 2_400 : 2_000);
      expect(there.dialled.open).toBe(true);
      await pass(hasTraffic ? 100 : 500);
      expect([there.dialled.open, there.accepted.open]).toEqual([false, false]);
      await pass(isBoth ? 0 : 10_000);
      expect([back.dialled.open, back.accepted.open]).toEqual([!isBoth, !isBoth]);
    }
  });

  it.each(STARTS)(
    'is abandoned within 2.5 s if only the accepting side notices that it has ended (at %i ms)',
    async (atMs) => {
      const { there, pass } = setUp(hasTraffic);
      await pass(atMs);
      there.isDead = true;
      there.accepted.abandon();
      await pass(2_500);
      expect(there.dialled.open).toBe(false);
    },
  );

  it.each(STARTS)('survives a stall of 1.9 s that begins at %i ms', async (atMs) => {
    const { clock, there, back, pass } = setUp(hasTraffic);
    await pass(atMs);
    there.stalledUntil = back.stalledUntil = clock.monotonicNow() + 1_900;
    await pass(5_000);
    expect([there.dialled.open, back.dialled.open]).toEqual([true, true]);
  });

  it.each(STARTS)(
    'keeps one direction to a distant peer open if the other direction dies at %i ms',
    async (atMs) => {
      const { there, back, pass } = setUp(hasTraffic);
      there.delayMs = back.delayMs = 200;
      await pass(atMs);
      there.isDead = true;
      await pass(5_000);
      expect([there.dialled.open, back.dialled.open]).toEqual([false, true]);
    },
  );

  it('is abandoned sooner than by default if maxSilentPings is lowered', async () => {
    const { there, pass } = setUp(hasTraffic, { ...DEFAULT_TRANSPORT_LIMITS, maxSilentPings: 1 });
    await pass(3_000);
    there.isDead = true;
    await pass(1_000);
    expect(there.dialled.open).toBe(false);
  });
});

it('the link monitor keeps a new connection when a late request to redial arrives', () => {
  const { a, there } = setUp(false);
  a.onRedial(PEER);
  expect(there.dialled.open).toBe(true);
});
