import { nodeId } from '@seaworthy/core';
import { type Address, formatAddress } from '@seaworthy/replica/internal';
import type { MemoryNetwork } from '@seaworthy/transport-ws/testing';

import { startServer, type KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';
import { MemoryDisk } from './memory-disk.ts';

/** Short, so that a test does not wait long for a new leader. */
const TIMING = { heartbeatMs: 25, electionTimeoutMs: 200 };

/** A server whose disk and whose network to its peers are in memory. Clients reach it over a real socket. */
export class MemoryNode {
  readonly name: string;
  /** The node's address in the memory network. No real socket listens at this address. */
  readonly peerAddress: Address;
  readonly #network: MemoryNetwork;
  readonly #disk = new MemoryDisk();
  #server: KvServer | null = null;

  constructor(name: string, network: MemoryNetwork) {
    this.name = name;
    this.peerAddress = { host: `${name}.invalid`, port: 7500 };
    this.#network = network;
  }

  /** Null while the node is down. */
  get server(): KvServer | null {
    return this.#server;
  }

  /** The port for clients, which changes with each start; null while the node is down. */
  get port(): number | null {
    return this.#server?.clientAddress.port ?? null;
  }

  async start(options: Partial<KvServerOptions>): Promise<void> {
    const address = formatAddress(this.peerAddress);
    this.#server = await startServer({
      ...TIMING,
      ...options,
      nodeId: this.name,
      dataDirectory: '',
      openStorage: () => this.#disk.open(),
      createTransport: (hooks) => this.#network.transport(nodeId(this.name), { ...hooks, address }),
    });
  }

  /**
   * Stops the server as if it had crashed. The Raft node is stopped first, so that it does not hand over its
   * leadership.
   */
  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    try {
      await server?.node?.stop();
    } finally {
      await server?.stop();
    }
  }
}
