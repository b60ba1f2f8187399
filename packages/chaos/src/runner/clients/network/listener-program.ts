// The process that holds the network namespace of the client programs. A socket stays in the namespace in which it was
// created. This process therefore listens at the nodes' addresses, and sends the listening sockets to the runner. The
// runner connects to the nodes from outside the namespace.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

import type { Route } from '../../environment/environment.ts';

export type ListenRequest = Pick<Route, 'address' | 'port' | 'protocol'>;

/**
 * Sent once when the process has started, and then in reply to each request. A reply carries either the socket or an
 * `error`.
 */
export interface ListenReport {
  readonly error?: string;
}

process.on('message', ({ address, port, protocol }: ListenRequest) => {
  const listener =
    protocol === 'udp'
      ? createSocket('udp4').bind(port, address)
      : createServer((early) => early.destroy()).listen(port, address);
  listener.once('error', ({ message }: Error) => process.send?.({ error: message }));
  listener.once('listening', () => process.send?.({}, listener, undefined, () => listener.close()));
});
process.once('disconnect', () => process.exit());
process.send?.({});
