import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

import { recordDialledPort } from '../proxy/dialled-port.ts';
import { readSocketTable } from './socket-table.ts';

const CHANNEL = 'net.client.socket';

/** Returns those of the local `ports` from which no proxy has dialled. */
export type ForeignPorts = (ports: readonly number[]) => Promise<readonly number[]>;

/**
 * Finds connections that were too short-lived to appear in a listing of the nodes' sockets. Linux keeps a closed
 * connection in its table for a minute, though without its owner. A connection that was made neither by a proxy nor by
 * a client in this process may have come from a node.
 */
export class ClosedConnections {
  /** The ports from which this process has dialled. */
  readonly #own = new Set<number>();
  readonly #foreign: ForeignPorts;
  #earlier: ReadonlySet<string> = new Set();

  readonly #onSocket = (message: unknown): void => {
    recordDialledPort((message as { readonly socket: Socket }).socket, this.#own);
  };

  constructor(foreign: ForeignPorts) {
    this.#foreign = foreign;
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
  async find(ports: readonly number[]): Promise<number | undefined> {
    const closed = (readSocketTable('tcp') ?? []).filter(
      ({ isClosed, localPort, remotePort }) => isClosed && !this.#earlier.has(keyOf(localPort, remotePort)),
    );
    for (const port of ports) {
      const callers = closed
        .filter(({ localPort, remotePort }) => localPort === port || remotePort === port)
        .map(({ localPort, remotePort }) => (localPort === port ? remotePort : localPort))
        .filter((caller) => !this.#own.has(caller));
      if (callers.length > 0 && (await this.#foreign(callers)).length > 0) return port;
    }
    return undefined;
  }

  stop(): void {
    unsubscribe(CHANNEL, this.#onSocket);
  }
}

function keyOf(one: number, other: number): string {
  return `${Math.min(one, other)} ${Math.max(one, other)}`;
}
