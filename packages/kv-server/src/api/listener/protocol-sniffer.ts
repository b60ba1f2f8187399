import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { PREFACE } from '../grpc/http2/frames.ts';

/** Two bytes of the preface are not enough: HTTP/1.1 methods such as PROPFIND also start with "PR". */
const SNIFFED_BYTES = 3;
/** An HTTP/2 client sends its preface at once, so a connection that is silent for this long is treated as HTTP/1.1. */
const TIMEOUT_MS = 3_000;

/**
 * Protocol sniffing: calls `onProtocol` once with whether a plaintext connection speaks HTTP/2. The inspected
 * bytes are put back into the socket.
 */
export function sniffProtocol(socket: Socket, clock: Clock, onProtocol: (isHttp2: boolean) => void): void {
  let received: Buffer = Buffer.alloc(0);
  let isFinished = false;
  const finish = (isHttp2: boolean): void => {
    if (isFinished || socket.destroyed) return;
    isFinished = true;
    cancel();
    socket.off('data', onData).off('end', leave).off('close', cancel);
    socket.pause();
    if (received.length > 0) socket.unshift(received);
    onProtocol(isHttp2);
  };
  // Deferred, so that after a long tick of the event loop, a preface that arrived meanwhile is read first.
  const cancel = clock.schedule(TIMEOUT_MS, () => clock.defer(() => finish(false)));
  const onData = (piece: Buffer): void => {
    received = received.length === 0 ? piece : Buffer.concat([received, piece]);
    const length = Math.min(SNIFFED_BYTES, received.length);
    const mayBe = received.subarray(0, length).equals(PREFACE.subarray(0, length));
    if (!mayBe || length === SNIFFED_BYTES) finish(mayBe);
  };
  // A socket that ends this early is not handed on, because its next owner would miss the `end` event.
  const leave = (): void => {
    cancel();
    socket.destroy();
  };
  socket.on('data', onData).on('end', leave).on('close', cancel);
  socket.resume();
}

/**
 * Hands a paused socket to the Node.js HTTP server by calling `attach`, and replays the bytes that were already read.
 * If those bytes stayed in the stream's buffer, the stream would keep refilling even after the server had paused it. A
 * body of any length would then be read into memory.
 */
export function handToHttp(socket: Socket, attach: () => void): void {
  // Resume first, so that the `resume` event precedes an `end` that has already arrived.
  socket.resume();
  const early = socket.readableLength === 0 ? null : (socket.read(socket.readableLength) as Buffer);
  attach();
  if (early !== null) socket.once('resume', () => socket.destroyed || socket.emit('data', early));
}
