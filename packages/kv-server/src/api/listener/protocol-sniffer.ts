import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { PREFACE } from '../grpc/http2/frames.ts';

/** A method of HTTP/1.1 may begin with the first two as well. */
const SNIFFED_BYTES = 3;
/** Who speaks HTTP/2 does so at once. */
const TIMEOUT_MS = 3_000;

/** Calls `onProtocol` once, with whether a connection that is not encrypted speaks HTTP/2; what was read can be read again. */
export function sniffProtocol(socket: Socket, clock: Clock, onProtocol: (isHttp2: boolean) => void): void {
  let received: Buffer = Buffer.alloc(0);
  const finish = (isHttp2: boolean): void => {
    cancel();
    socket.off('data', onData).off('end', leave).off('close', cancel);
    socket.pause();
    if (received.length > 0) socket.unshift(received);
    onProtocol(isHttp2);
  };
  const cancel = clock.schedule(TIMEOUT_MS, () => finish(false));
  const onData = (piece: Buffer): void => {
    received = received.length === 0 ? piece : Buffer.concat([received, piece]);
    const length = Math.min(SNIFFED_BYTES, received.length);
    const mayBe = received.subarray(0, length).equals(PREFACE.subarray(0, length));
    if (!mayBe || length === SNIFFED_BYTES) finish(mayBe);
  };
  // Whoever goes without a word is not handed on: nobody would hear of its end any more.
  const leave = (): void => {
    cancel();
    socket.destroy();
  };
  socket.on('data', onData).on('end', leave).on('close', cancel);
  socket.resume();
}

/**
 * Lets Node's HTTP server, which `attach` gives a paused connection to, have what was read of it already. Were that left in the stream,
 * the stream would fill up again by itself, though the server has paused it: a body of any length would arrive in memory unasked.
 */
export function handToHttp(socket: Socket, attach: () => void): void {
  // First, so that this is heard of before an end that has come already.
  socket.resume();
  const early = socket.readableLength === 0 ? null : (socket.read(socket.readableLength) as Buffer);
  attach();
  if (early !== null) socket.once('resume', () => socket.destroyed || socket.emit('data', early));
}
