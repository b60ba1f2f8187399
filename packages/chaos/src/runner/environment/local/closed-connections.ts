import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

import { readSocketTable } from './socket-table.ts';

const CHANNEL = 'net.client.socket';

/**
 * Finds connections that were too short-lived to appear in a listing of the nodes' sockets. Linux keeps a closed
 * connection in its table for a minute, though without its owner. A connection that was made neither by a proxy nor by
 * a client in this process may have come from a node.
 */
export class ClosedConnections {
  /** The ports from which this process has dialled. */
  readonly #own = new Set<number>();
  #earlier: ReadonlySet<string> = new Set();

  readonly #onSocket = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    // A socket that is destroyed before its `connect` event may still have been connected by the kernel.
    const remember = (): void => {
      if (socket.localPort !== undefined) this.#own.add(socket.localPort);
    };
    socket.once('connectionAttempt', () => process.nextTick(remember));
    socket.once('connect', remember);
  };

  constructor() {
    subscribe(CHANNEL, this.#onSocket);
  }

  /** Leaves out all connections so far, such as those of a set-up. */
  reset(): void {
    const rows = readSocketTable('tcp') ?? [];
    this.#earlier = new Set(rows.map(({ localPort, remotePort }) => keyOf(localPort, remotePort)));
  }

  /**
   * The first of `ports` that has received a connection from another process, where that connection has since closed.
   */
  find(ports: readonly number[]): number | undefined {
    const closed = (readSocketTable('tcp') ?? []).filter(
      ({ isClosed, localPort, remotePort }) => isClosed && !this.#earlier.has(keyOf(localPort, remotePort)),
    );
    return ports.find((port) =>
      closed.some(
        ({ localPort, remotePort }) =>
          (localPort === port && !this.#own.has(remotePort)) ||
          (remotePort === port && !this.#own.has(localPort)),
      ),
    );
  }

  stop(): void {
    unsubscribe(CHANNEL, this.#onSocket);
  }
}

function keyOf(one: number, other: number): string {
  return `${Math.min(one, other)} ${Math.max(one, other)}`;
}
