import { EventEmitter } from 'node:events';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';
import type { WebSocket } from 'ws';

import { DEFAULT_TRANSPORT_LIMITS } from '../limits.ts';
import { Connection } from './connection.ts';

it('a passive connection sends pings only while it receives none from the other side', () => {
  const clock = new VirtualClock();
  const socket = Object.assign(new EventEmitter(), {
    readyState: 1,
    bufferedAmount: 0,
    ping: vi.fn(),
    terminate: vi.fn(),
  });
  new Connection(socket as unknown as WebSocket, 'b', clock, DEFAULT_TRANSPORT_LIMITS).keepAlivePassively();
  for (let count = 0; count < 10; count++) {
    socket.emit('ping');
    clock.advance(500);
  }
  expect(socket.ping).not.toHaveBeenCalled();
  clock.advance(2_000);
  expect(socket.ping).toHaveBeenCalledTimes(4);
  expect(socket.terminate).not.toHaveBeenCalled();
  clock.advance(250);
  expect(socket.terminate).toHaveBeenCalledOnce();
});
