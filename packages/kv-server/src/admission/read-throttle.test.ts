import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { ReadThrottle } from './read-throttle.ts';

class FakeSocket extends EventEmitter {
  destroyed = false;
  writableEnded = false;
  isRead = true;

  pause(): void {
    this.isRead = false;
  }

  resume(): void {
    this.isRead = true;
  }
}

function setUp(count: number) {
  const clock = new VirtualClock();
  const throttle = new ReadThrottle(clock);
  const sockets = Array.from({ length: count }, () => new FakeSocket());
  for (const socket of sockets) throttle.join(socket as unknown as Socket);
  const begin = (at: number, length: number): EventEmitter => {
    const response = new EventEmitter();
    const request = { socket: sockets[at], headers: { 'content-length': String(length) } };
    throttle.take(
      request as unknown as IncomingMessage,
      response as unknown as ServerResponse,
      () => undefined,
    );
    return response;
  };
  const read = (): number => sockets.filter(({ isRead }) => isRead).length;
  return { clock, throttle, sockets, begin, read };
}

it('few large requests begin in a tick, and the other connections are resumed in batches', () => {
  const { clock, sockets, begin, read } = setUp(100);
  const answers = Array.from({ length: 8 }, (_, at) => begin(at, 1_000_000));
  expect(read()).toBe(8);
  (sockets[99] as FakeSocket).destroyed = true;
  clock.runDeferred();
  expect(read()).toBe(99);
  for (const answer of answers) answer.emit('close');
  for (let at = 0; at < 8; at++) begin(at, 1_000_000);
  expect(read()).toBe(8);
});

it('small requests pause no connection', () => {
  const { begin, read } = setUp(100);
  for (let at = 0; at < 100; at++) begin(at, 1_000);
  expect(read()).toBe(100);
});

it('a connection that has ended or was upgraded is not paused', () => {
  const { throttle, sockets, begin } = setUp(12);
  const answer = begin(8, 0);
  (sockets[8] as FakeSocket).writableEnded = true;
  answer.emit('close');
  throttle.leave(sockets[9] as unknown as Socket);
  (sockets[10] as FakeSocket).emit('close');
  for (let at = 0; at < 8; at++) begin(at, 1_000_000);
  expect(sockets.slice(8).map(({ isRead }) => isRead)).toEqual([true, true, true, false]);
});
