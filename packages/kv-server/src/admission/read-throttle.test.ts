import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { ReadThrottle } from './read-throttle.ts';

/** Imitates a socket of the Node.js HTTP server, which resumes the socket after each request. */
class FakeSocket extends EventEmitter {
  destroyed = false;
  writableEnded = false;
  isRead = true;

  pause(): void {
    this.isRead = false;
  }

  resume(): void {
    this.isRead = true;
    this.emit('resume');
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

it('the throttle lets only a few large requests begin per tick', () => {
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

it('the throttle pauses no connection because of small requests', () => {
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

function setUpPipeline() {
  const throttle = new ReadThrottle(new VirtualClock());
  const socket = new FakeSocket();
  const handled: EventEmitter[] = [];
  const ask = (): void => {
    const response = new EventEmitter();
    throttle.take(
      { socket, headers: {} } as unknown as IncomingMessage,
      response as unknown as ServerResponse,
      () => handled.push(response),
    );
  };
  const answer = (): void => {
    socket.resume();
    handled.at(-1)?.emit('close');
  };
  return { socket, handled, ask, answer };
}

it('the throttle handles one request of a connection at a time', () => {
  const { handled, ask, answer } = setUpPipeline();
  ask();
  ask();
  expect(handled).toHaveLength(1);
  answer();
  expect(handled).toHaveLength(2);
  answer();
  ask();
  expect(handled).toHaveLength(3);
});

it('the throttle stops reading while many requests wait, however often Node.js resumes the socket', () => {
  const { socket, handled, ask, answer } = setUpPipeline();
  for (let asked = 0; asked < 64; asked++) ask();
  expect(socket.isRead).toBe(true);
  for (let asked = 0; asked < 2; asked++) ask();
  expect(socket.isRead).toBe(false);
  answer();
  expect(socket.isRead).toBe(false);
  answer();
  expect(socket.isRead).toBe(true);
  while (handled.length < 66) answer();
  expect(socket.listenerCount('resume')).toBe(0);
});

it('the throttle handles no further request of a connection that has closed', () => {
  const { socket, handled, ask, answer } = setUpPipeline();
  ask();
  ask();
  socket.destroyed = true;
  answer();
  expect(handled).toHaveLength(1);
});
