import { createSocket, type Socket as DatagramSocket } from 'node:dgram';

import type { HostPort } from './forwarder.ts';

/**
 * UDP has no connections that close, so beyond this many clients, the client that has been silent for longest is
 * forgotten.
 */
const MAX_UDP_CLIENTS = 1024;
const ignore = (): void => undefined;

/** Passes what `socket` receives on to `target`, and each reply back to its sender. */
export function relayDatagrams(socket: DatagramSocket, target: HostPort): void {
  const upstreams = new Map<string, DatagramSocket>();
  socket.on('message', (datagram, { address, port }) => {
    const client = `${address}:${port}`;
    const upstream =
      upstreams.get(client) ??
      createSocket('udp4', (reply) => socket.send(reply, port, address, ignore)).on('error', ignore);
    upstreams.delete(client);
    upstreams.set(client, upstream);
    upstream.send(datagram, target.port, target.host, ignore);
    for (const [oldest, unused] of upstreams) {
      if (upstreams.size <= MAX_UDP_CLIENTS) break;
      upstreams.delete(oldest);
      unused.close();
    }
  });
  socket.once('close', () => upstreams.forEach((upstream) => upstream.close()));
}
