import { recordDialledPorts } from '../proxy/dialled-ports.ts';
import { readSocketTable } from './socket-table.ts';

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
  readonly stop: () => void = recordDialledPorts(this.#own);
  readonly #foreign: ForeignPorts;
  #earlier: ReadonlySet<string> = new Set();

  constructor(foreign: ForeignPorts) {
    this.#foreign = foreign;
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
}

function keyOf(one: number, other: number): string {
  return `${Math.min(one, other)} ${Math.max(one, other)}`;
}
