import type { Request } from '@seaworthy/client/wire';
import type { WebSocket } from 'ws';

import { pauseFor } from '../../../util/pause-for.ts';
import { httpCall } from '../callers/http-call.ts';
import { NativeCaller } from '../callers/native-caller.ts';
import { leave, openWebSocket, untilClosed } from '../callers/open-web-socket.ts';
import { rawCall } from '../callers/raw-call.ts';
import { runClients, type Kind, type KindContext } from '../kind.ts';

const MIB = 1_048_576;
const RETRY_MS = 100;

/** Keeps `inFlight` requests open over a few connections, whether or not the server refuses them. */
export async function flood(
  context: KindContext,
  { connections, inFlight }: { connections: number; inFlight: number },
  next: () => Request,
): Promise<void> {
  await runClients(context, connections, async () => {
    const caller = await NativeCaller.open(context, context.leader);
    if (caller === null) return await pauseFor(RETRY_MS, context.signal);
    do {
      const requests = Array.from({ length: inFlight - caller.inFlight }, next);
      context.tally.count('requests', requests.length);
      caller.send(requests);
      await caller.answers();
    } while (caller.isOpen && !context.signal.aborted);
    await caller.end();
  });
}

/** These clients keep 20,000 writes open on each of 4 connections, and retry refused ones immediately. */
export const putsInFlight: Kind = async (context) => {
  const keys = Array.from({ length: 1000 }, (_, n) => Buffer.from(`greedy/flood-${n}`));
  const value = Buffer.alloc(100, 'x');
  await flood(context, { connections: 4, inFlight: 20_000 }, () => ({
    op: 'put',
    key: context.random.pick(keys),
    value,
  }));
};

/** These clients write to a single key, 1,000 operations at a time: put, append and compare-and-set. */
export const hotKey: Kind = async (context) => {
  const key = Buffer.from('greedy/hot');
  const value = Buffer.alloc(100, 'x');
  const requests: readonly Request[] = [
    { op: 'put', key, value },
    { op: 'append', key, value },
    { op: 'cas', key, expected: value, value },
  ];
  await flood(context, { connections: 10, inFlight: 100 }, () => context.random.pick(requests));
};

/** These clients request values of 1 MiB, 50 at a time on 30 connections, and do not read the responses. */
export const lazyReaders: Kind = async (context) => {
  const { leader, signal, tally } = context;
  const headers = { 'content-type': 'application/octet-stream' };
  const path = '/v1/kv/greedy%2Fanswer';
  await httpCall(context, leader, { method: 'PUT', path, headers, body: Buffer.alloc(MIB, 'x') });
  const read: Request = { op: 'get', key: Buffer.from('greedy/answer'), serializable: false };
  const get = `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
  await runClients(context, 30, async (client) => {
    tally.count('reads of 1 MiB', 50);
    if (client % 2 === 0) {
      await rawCall(context, leader.clients, (socket) => {
        socket.write(get.repeat(50));
        socket.pause();
      });
      return;
    }
    const caller = await NativeCaller.open(context, leader);
    if (caller === null) return await pauseFor(RETRY_MS, signal);
    caller.send(Array.from({ length: 50 }, () => read));
    caller.stopReading();
    await caller.closed(signal);
  });
};

/** These clients send invalid WebSocket frames: text, random bytes, half a request, too much data. */
export const garbageFrames: Kind = async (context) => {
  const frames: readonly (string | Uint8Array)[] = [
    '{"op":"put","key":"k","value":"v"}',
    Buffer.alloc(1000, 0xff),
    Buffer.from([1, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0x7f, 17]),
    Buffer.alloc(5 * MIB, 1),
    Buffer.alloc(0),
    // A meaningless request in a well-formed frame.
    Buffer.from([1, 0, 0, 0, 0, 3, 0, 0, 0, 1, 2, 3]),
  ];
  await runClients(context, 20, async () => {
    const socket = await openWebSocket(context, context.leader);
    if (socket === null) return await pauseFor(RETRY_MS, context.signal);
    context.tally.count('frames');
    socket.send(context.random.pick(frames));
    // An error reply leaves the connection open.
    await Promise.race([untilClosed(socket, context.signal), pauseFor(RETRY_MS, context.signal)]);
    leave(socket);
  });
};

/** The number of pings sent at a time. With more unanswered pings, `ws` would drop the connection. */
const PINGS = 50;

/** Sends a ping and resolves when its answer comes, or the connection ends. */
async function answered(socket: WebSocket, text: string): Promise<void> {
  await new Promise<void>((resolve) => {
    const settle = (data: Buffer | number): void => {
      if (typeof data !== 'number' && data.toString() !== text) return;
      socket.off('pong', settle);
      socket.off('close', settle);
      resolve();
    };
    socket.on('pong', settle);
    socket.on('close', settle);
    socket.ping(text);
  });
}

/** These clients send pings without pause, 50 at a time on each of 20 WebSockets. */
export const endlessPings: Kind = async (context) => {
  const { signal, tally } = context;
  await runClients(context, 20, async () => {
    const socket = await openWebSocket(context, context.leader);
    if (socket === null) return await pauseFor(RETRY_MS, signal);
    while (!signal.aborted && socket.readyState === socket.OPEN) {
      tally.count('pings', PINGS);
      for (let ping = 1; ping < PINGS; ping++) socket.ping();
      await answered(socket, 'the last');
    }
  });
};
