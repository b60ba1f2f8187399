import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { ReadThrottle } from './read-throttle.ts';

/** Like a socket of Node's server, which is resumed after each request. */
class FakeSocket extends EventEmitter {
  destroyed = false;
  isRead = true;

  pause(): void {
    this.isRead = false;
  }

  resume(): void {
    this.isRead = true;
    this.emit('resume');
  }
}

function setUp() {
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

it('handles one request of a connection at a time', () => {
  const { handled, ask, answer } = setUp();
  ask();
  ask();
  expect(handled).toHaveLength(1);
  answer();
  expect(handled).toHaveLength(2);
  answer();
  ask();
  expect(handled).toHaveLength(3);
});

it('reads no more while many requests wait, however often Node reads on', () => {
  const { socket, handled, ask, answer } = setUp();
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

it('handles nothing more of a connection that is gone', () => {
  const { socket, handled, ask, answer } = setUp();
  ask();
  ask();
  socket.destroyed = true;
  answer();
  expect(handled).toHaveLength(1);
});
