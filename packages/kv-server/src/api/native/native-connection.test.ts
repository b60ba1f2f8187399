import { VirtualClock } from '@seaworthy/core/testing';
import {
  decodeItems,
  DEFAULT_LIMITS,
  encodeCommand,
  encodeItems,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  replyBytes,
  type Request,
} from '@seaworthy/client/wire';
import { expect, it, vi } from 'vitest';

import { TickBudget } from '../../admission/tick-budget.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { KvService } from '../../service/kv-service.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import type { ClientSocket, ClientSocketHandlers } from './client-socket.ts';
import { NativeConnection } from './native-connection.ts';

const MIB = 1_048_576;
const key = new TextEncoder().encode('a');

/** A client that reads nothing until the test lets it. */
class LazySocket implements ClientSocket {
  readonly remote = 'test:1';
  bufferedAmount = 0;
  replies = 0;
  isRead = true;
  #handlers: ClientSocketHandlers | null = null;

  listen(handlers: ClientSocketHandlers): void {
    this.#handlers = handlers;
  }

  send(frame: Uint8Array): void {
    this.bufferedAmount += frame.length;
    if (frame[0] === FRAME_REPLIES) this.replies += decodeItems(frame).length;
  }

  ask(...requests: readonly Request[]): void {
    const items = requests.map((request, id) => ({ id, bytes: encodeCommand(request) }));
    this.#handlers?.onMessage(encodeItems(FRAME_REQUESTS, items), true);
  }

  takeAll(): void {
    this.bufferedAmount = 0;
    this.#handlers?.onDrain();
  }

  pause(): void {
    this.isRead = false;
  }

  resume(): void {
    this.isRead = true;
  }

  ping(): void {
    // These tests send no pings.
  }

  close(): void {
    throw new Error('the connection was closed');
  }

  terminate(): void {
    throw new Error('the connection was ended');
  }
}

function connect(): { clock: VirtualClock; socket: LazySocket } {
  const clock = new VirtualClock();
  const stateMachine = new KvStateMachine();
  const service = new KvService({
    stateMachine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: () => null,
  });
  service.attach(new FakeNode(stateMachine, clock));
  const socket = new LazySocket();
  new NativeConnection({
    socket,
    service,
    caller: { door: 'websocket', from: '127.0.0.1:1' },
    clock,
    budget: new TickBudget(clock, 1_000),
    lightBudget: new TickBudget(clock, 1_000),
    welcome: { node: 'n1', cluster: 'test', leader: 'n1', limits: DEFAULT_LIMITS },
    forwardWrites: false,
    onRedirect: () => undefined,
    onViolation: () => undefined,
    onClose: () => undefined,
  });
  return { clock, socket };
}

it('the server disconnects a client that has left more than 64 MiB unread', () => {
  const answer = { succeeded: true, revision: 1, current: null, session: 0 };
  const putWith = (unreadBytes: number) => (): void => {
    const { clock, socket } = connect();
    socket.bufferedAmount = unreadBytes - replyBytes({ id: 0, answer });
    socket.ask({ op: 'put', key, value: key });
    clock.runDeferred();
  };
  expect(putWith(64 * MIB)).not.toThrow();
  expect(putWith(64 * MIB + 1)).toThrow('the connection was closed');
});

it('the server stops computing replies until the client reads again', () => {
  const { clock, socket } = connect();
  socket.ask({ op: 'put', key, value: new Uint8Array(MIB) });
  clock.runDeferred();
  socket.takeAll();
  socket.ask(...Array.from({ length: 50 }, (): Request => ({ op: 'get', key, serializable: false })));
  clock.runDeferred();
  expect(socket.bufferedAmount).toBeLessThan(6 * MIB);
  expect(socket.isRead).toBe(false);
  while (socket.bufferedAmount > 0) {
    socket.takeAll();
    clock.runDeferred();
  }
  expect(socket.replies).toBe(51);
  expect(socket.isRead).toBe(true);
});

it('the server closes the connection, without throwing, if it cannot build a frame of replies', () => {
  const { clock, socket } = connect();
  const close = vi.spyOn(socket, 'close').mockReturnValue();
  vi.spyOn(socket, 'send').mockImplementation(() => {
    throw new RangeError('Array buffer allocation failed');
  });
  socket.ask({ op: 'put', key, value: key });
  clock.runDeferred();
  expect(close).toHaveBeenCalledExactlyOnceWith(1011, expect.stringContaining('allocation failed'));
});
