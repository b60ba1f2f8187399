// The process that holds the namespace of a run's bridge, and forwards the clients' connections to the nodes. A socket
// stays in the namespace in which it was created. The runner therefore sends this process sockets that listen on this
// computer's loopback, and this process connects to the nodes from the bridge.
//
// This process exits with the runner, however the runner ends, because the kernel then closes the IPC channel between
// them.
import type { Socket as DatagramSocket } from 'node:dgram';
import { connect, Server } from 'node:net';

import type { HostPort } from '../../proxy/forwarder.ts';
import { Pipe } from '../../proxy/pipe.ts';
import { relayDatagrams } from '../../proxy/relay-datagrams.ts';

/** `open` is sent with a listening socket. `close` closes all listening sockets of a node. */
export type RelayRequest =
  | { readonly type: 'open'; readonly node: string; readonly target: HostPort }
  | { readonly type: 'close'; readonly node: string };

/** `done` is sent once when the process has started, and then in reply to each request, in order. */
export type RelayReport = { readonly type: 'done' } | { readonly type: 'refused'; readonly node: string };

const listeners = new Map<string, (Server | DatagramSocket)[]>();
const ignore = (): void => undefined;
const report = (message: RelayReport): void => void process.send?.(message, undefined, undefined, ignore);

function relayStreams(server: Server, node: string, target: HostPort): void {
  server.on('connection', (client) => {
    client.allowHalfOpen = true;
    client.setNoDelay().on('error', ignore);
    const upstream = connect({ ...target, allowHalfOpen: true, noDelay: true });
    upstream.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') report({ type: 'refused', node });
    });
    new Pipe(client, upstream);
    new Pipe(upstream, client);
  });
}

process.on('message', (request: RelayRequest, handle: unknown) => {
  const open = listeners.get(request.node) ?? [];
  if (request.type === 'close') {
    for (const listener of open) listener.close();
    listeners.delete(request.node);
  } else {
    const listener = (handle as Server | DatagramSocket).on('error', ignore);
    if (listener instanceof Server) relayStreams(listener, request.node, request.target);
    else relayDatagrams(listener, request.target);
    listeners.set(request.node, [...open, listener]);
  }
  report({ type: 'done' });
});
process.once('disconnect', () => process.exit());
report({ type: 'done' });
