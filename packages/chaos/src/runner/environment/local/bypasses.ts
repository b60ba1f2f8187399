import type { Bypass } from '../environment.ts';
import type { NodeSocket } from './node-sockets.ts';

/**
 * The paths between nodes that bypass the proxies, from their open sockets: TCP connections from one node to another,
 * and UDP sockets that can reach each other.
 */
export function findBypasses(sockets: readonly NodeSocket[]): Bypass[] {
  const streams = sockets.filter(({ protocol }) => protocol === 'tcp');
  const listening = new Set(streams.filter((row) => row.remotePort === 0).map((row) => row.localPort));
  const connections = pairs(streams)
    .filter(([from, to]) => from.remotePort === to.localPort && to.remotePort === from.localPort)
    .map(([from, to]): Bypass => {
      const port = listening.has(from.localPort) ? from.localPort : to.localPort;
      return { from: from.node, to: to.node, protocol: 'tcp', port };
    });
  const datagrams = pairs(sockets.filter(({ protocol }) => protocol === 'udp'))
    .filter(([from, to]) => admits(from, to) && admits(to, from))
    .map(([from, to]): Bypass => ({ from: from.node, to: to.node, protocol: 'udp', port: to.localPort }));
  return [...connections, ...datagrams];
}

/** A UDP socket that is not connected exchanges datagrams with any other. */
function admits(socket: NodeSocket, other: NodeSocket): boolean {
  return socket.remotePort === 0 || socket.remotePort === other.localPort;
}

function pairs(sockets: readonly NodeSocket[]): (readonly [from: NodeSocket, to: NodeSocket])[] {
  return sockets.flatMap((from) =>
    sockets.filter((to) => to.node !== from.node).map((to) => [from, to] as const),
  );
}
