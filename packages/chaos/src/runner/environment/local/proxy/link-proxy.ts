import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

import { Connection, reset, type Channels } from './connection.ts';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** The node behind a proxy; all proxies that lead to it share this record. */
export interface Destination extends HostPort {
  /** Whether it has ever accepted a connection. */
  hasListened: boolean;
  /** `full` means that the node is paused, and that its kernel queues no further connections for it. */
  state: 'running' | 'paused' | 'full';
}

/** The number of bytes that a packet filter would count for a lost connection attempt. */
const SYN_BYTES = 60;
const STARTUP_MS = 3000;
const REDIAL_MS = 20;
/** On loopback, a connection attempt takes this long only if the kernel has dropped it. */
const DROPPED_AFTER_MS = 200;

/**
 * The address at which one node reaches another. The proxy is protocol-agnostic, and connects to its destination only
 * on behalf of a node.
 *
 * A proxy cannot refuse a connection that the kernel has already accepted for it. The dialling node believes that it is
 * connected, and may already have written data. If the destination is still starting, the connection therefore waits
 * for it. If the destination has listened before, it must now be down, and the connection is reset at once.
 */
export class LinkProxy {
  wasDialled = false;
  readonly #destination: Destination;
  readonly #channels: Channels;
  readonly #resetsNew: () => boolean;
  readonly #server: Server;
  readonly #connections = new Set<Connection>();
  /** Accepted while the link was cut. */
  readonly #held = new Set<Socket>();
  /** Accepted while the destination was paused and its queue was full. */
  readonly #queued = new Set<Socket>();
  /** For each socket that is still connecting to the destination, the accepted socket that waits for it. */
  readonly #attempts = new Map<Socket, Socket>();
  /** Every open socket, on either side. */
  readonly #sockets = new Set<Socket>();

  /**
   * `resetsNew` is called whenever a new connection has crossed the link, and returns whether to reset that connection.
   */
  constructor(destination: Destination, channels: Channels, resetsNew: () => boolean = () => false) {
    this.#resetsNew = resetsNew;
    this.#destination = destination;
    this.#channels = channels;
    // Half-open, because either direction of a connection may end before the other.
    this.#server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (socket) =>
      this.#dial(this.#track(socket)),
    ).unref();
  }

  /** Listens on a free port of the loopback. */
  async listen(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(0, '127.0.0.1', resolve);
    });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** To be called after a channel was opened or closed. */
  changed(): void {
    for (const connection of this.#connections) connection.resetIfHealed();
    if (!this.#channels.forward.isOpen()) return;
    const held = [...this.#held];
    this.#held.clear();
    for (const socket of held) this.#dial(socket);
  }

  /** To be called after the destination was paused or resumed. */
  pauseChanged(): void {
    if (this.#destination.state === 'running') return this.#dialQueued();
    for (const [dialled, dialling] of this.#attempts) this.#queueIfDropped(dialling, dialled);
  }

  /** Resets the connections that are open, and returns their number. */
  resetConnections(): number {
    const count = this.#connections.size;
    this.#connections.clear();
    for (const socket of this.#sockets) {
      if (socket.connecting) socket.destroy();
      else reset(socket);
    }
    return count;
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) connection.reset();
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    // An error is followed by 'close', where it is handled. The socket is unreferenced so that the nodes' connections
    // do not keep a test process alive.
    socket.on('error', () => undefined).unref();
    return socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#held.delete(socket);
      this.#queued.delete(socket);
      this.#attempts.delete(socket);
    });
  }

  /** Returns the socket to the destination, unless the connection has to wait or is reset. */
  #dial(dialling: Socket, giveUpAtMs = performance.now() + STARTUP_MS): Socket | undefined {
    this.wasDialled = true;
    if (dialling.destroyed) return undefined;
    const { forward, backward } = this.#channels;
    if (!forward.isOpen()) {
      // TCP retransmits a lost SYN, so the connection is established when the link heals.
      forward.carried.lost += SYN_BYTES;
      forward.onLoss?.();
      this.#held.add(dialling);
      return undefined;
    }
    if (this.#resetsNew()) {
      if (backward.isOpen()) reset(dialling);
      else this.#held.add(dialling);
      return undefined;
    }
    const { host, port, hasListened, state } = this.#destination;
    if (state === 'full') return void this.#queued.add(dialling);
    const dialled = this.#track(connect({ host, port, allowHalfOpen: true, noDelay: true }));
    this.#attempts.set(dialled, dialling);
    if (state === 'paused') this.#queueIfDropped(dialling, dialled);
    const refused = (): void => {
      if (!backward.isOpen()) this.#held.add(dialling);
      else if (hasListened || performance.now() > giveUpAtMs) reset(dialling);
      else setTimeout(() => this.#dial(dialling, giveUpAtMs), REDIAL_MS).unref();
    };
    dialled.once('error', refused);
    dialled.once('connect', () => {
      dialled.off('error', refused);
      this.#attempts.delete(dialled);
      this.#destination.hasListened = true;
      if (dialling.destroyed) return reset(dialled);
      const connection: Connection = new Connection(dialling, dialled, this.#channels, () =>
        this.#connections.delete(connection),
      );
      this.#connections.add(connection);
    });
    return dialled;
  }

  /**
   * A pending connection attempt keeps the process alive even if its socket is unreferenced. Attempts to a paused node
   * whose queue is full stay pending for minutes, so a script that forgets to stop its system would never end. The
   * proxy therefore gives up such an attempt, and holds the connection until the node is resumed.
   */
  #queueIfDropped(dialling: Socket, dialled: Socket): void {
    setTimeout(() => {
      if (!dialled.connecting || this.#destination.state === 'running') return;
      dialled.destroy();
      this.#destination.state = 'full';
      if (!dialling.destroyed) this.#queued.add(dialling);
    }, DROPPED_AFTER_MS).unref();
  }

  /** One at a time, because a burst would overflow the node's queue again, and so would each of its retransmissions. */
  #dialQueued(): void {
    for (const dialling of this.#queued) {
      if (this.#destination.state !== 'running') return;
      this.#queued.delete(dialling);
      const dialled = this.#dial(dialling);
      if (dialled === undefined) continue;
      const next = (): void => {
        dialled.off('connect', next).off('close', next);
        this.#dialQueued();
      };
      dialled.once('connect', next).once('close', next);
      return;
    }
  }
}
