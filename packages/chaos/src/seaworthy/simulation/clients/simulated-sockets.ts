import type { Socket, SocketHandlers } from '@seaworthy/client';
import type { ClientSocket, ClientSocketHandlers } from '@seaworthy/kv-server';

import type { EventLoop } from '../../../simulator/engine/world/event-loop.ts';

/** Latency and reachability between clients and servers. */
export interface ClientNetwork {
  delayMs(): number;
  /** Whether client `client` and node `node` can reach each other now. */
  reaches(client: number, node: number): boolean;
  /** Whether what the node sends now is lost. */
  losesAnswer(): boolean;
  /**
   * Whether the node notices a broken connection at once. Otherwise it notices only that the connection has gone
   * silent.
   */
  readonly resetsServer: boolean;
}

/**
 * One connection between a client and a node, each of which has its own event loop. The connection never reorders
 * messages.
 */
export class Connection {
  readonly #network: ClientNetwork;
  readonly #client: number;
  readonly #node: number;
  readonly #near: EventLoop;
  readonly #far: EventLoop;
  #clientHandlers: SocketHandlers | null;
  #serverHandlers: ClientSocketHandlers | null = null;
  #toServerAtMs = 0;
  #toClientAtMs = 0;
  #now: () => number;

  constructor(
    network: ClientNetwork,
    client: number,
    node: number,
    loops: { readonly near: EventLoop; readonly far: EventLoop; readonly nowMs: () => number },
    handlers: SocketHandlers,
  ) {
    this.#network = network;
    this.#client = client;
    this.#node = node;
    this.#near = loops.near;
    this.#far = loops.far;
    this.#now = loops.nowMs;
    this.#clientHandlers = handlers;
  }

  /** The client's end. */
  get socket(): Socket {
    return {
      send: (frame, onSent) => {
        const bytes = frame.slice();
        this.#near.schedule(this.#server, 0, onSent);
        this.#toServer(() => this.#serverHandlers?.onMessage(bytes, true));
      },
      close: () => this.#leave(),
      destroy: () => this.#leave(),
    };
  }

  /** The server's end. */
  get clientSocket(): ClientSocket {
    return {
      remote: this.#remote,
      bufferedAmount: 0,
      listen: (handlers) => (this.#serverHandlers = handlers),
      send: (frame) => {
        const bytes = frame.slice();
        this.#toClient(() => this.#clientHandlers?.onMessage(bytes));
      },
      ping: () => this.#toServer(() => this.#serverHandlers?.onAlive()),
      pause: () => undefined,
      resume: () => undefined,
      close: (_code, reason) => {
        this.#toClient(() => this.#endClient(new Error(`the server closed the connection: ${reason}`)));
        this.#endServer();
      },
      terminate: () => this.#endServer(),
    };
  }

  /** Breaks the connection, as when the node or the link fails. The client notices after a network delay. */
  break(reason: string): void {
    if (this.#network.resetsServer) this.#endServer();
    this.#serverHandlers = null;
    this.#near.schedule(this.#server, this.#network.delayMs(), () => this.#endClient(new Error(reason)));
  }

  #leave(): void {
    this.#clientHandlers = null;
    this.#toServer(() => this.#endServer());
  }

  #endClient(reason: Error): void {
    const handlers = this.#clientHandlers;
    this.#clientHandlers = null;
    handlers?.onClose(reason);
  }

  #endServer(): void {
    const handlers = this.#serverHandlers;
    this.#serverHandlers = null;
    if (handlers !== null) this.#far.schedule(this.#remote, 0, () => handlers.onClose());
  }

  get #remote(): string {
    return `client ${this.#client}`;
  }

  get #server(): string {
    return `node ${this.#node}`;
  }

  #toServer(run: () => void): void {
    if (!this.#network.reaches(this.#client, this.#node)) return;
    this.#toServerAtMs = Math.max(this.#toServerAtMs, this.#now() + this.#network.delayMs());
    this.#far.schedule(this.#remote, this.#toServerAtMs - this.#now(), run);
  }

  #toClient(run: () => void): void {
    if (!this.#network.reaches(this.#client, this.#node) || this.#network.losesAnswer()) return;
    this.#toClientAtMs = Math.max(this.#toClientAtMs, this.#now() + this.#network.delayMs());
    this.#near.schedule(this.#server, this.#toClientAtMs - this.#now(), run);
  }
}
