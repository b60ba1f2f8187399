import { crc32 } from 'node:zlib';

import type { NodeId } from '@seaworthy/core';
import type { WebSocket } from 'ws';

import type { Identity } from '../connection/handshake.ts';

/** The identity of a peer that a test plays by hand. Its limits match no node's, so it is sent no keepalives. */
export function rawIdentity(id: NodeId, change: Partial<Identity> = {}): Identity {
  return { id, clusterId: 'test', secret: new Uint8Array(0), facts: {}, silenceLimits: 'none', ...change };
}

/** Appends a checksum to each binary frame that `socket` sends from now on, as a node does after the handshake. */
export function sendWithChecksums(socket: WebSocket): void {
  const send = socket.send.bind(socket) as (data: unknown, ...rest: unknown[]) => void;
  socket.send = (data: unknown, ...rest: unknown[]) =>
    send(data instanceof Uint8Array ? sealed(data) : data, ...rest);
}

function sealed(frame: Uint8Array): Uint8Array {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(frame));
  return Buffer.concat([frame, checksum]);
}
