import { once } from 'node:events';
import { Socket, type Server } from 'node:net';

import { retry } from '../../../util/retry.ts';
import { Pipe } from './pipe.ts';

const POLL_MS = 100;
const PROBE_MS = 1000;
/** A relay that keeps a connection open for this long has reached its node. */
const RELAY_MS = 1000;

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export interface Target extends HostPort {
  /** Whether it accepts connections on behalf of the node, and closes them if the node refuses, as Docker's userland proxy does. */
  readonly isRelay?: boolean;
}

/** What has happened to the target's node: a fault has stopped it, or the end of the fault has restarted it. */
export type NodeChange = 'stopped' | 'restarted';

/** Joins a client to a socket that `dial` connects to the target. */
type Carry = (client: Socket, node: Socket, dial: () => void) => unknown;

const carryUnimpaired: Carry = (client, node, dial) => {
  dial();
  return [new Pipe(client, node), new Pipe(node, client)];
};

/**
 * Forwards the connections of a listening socket to a target. While the target refuses connections, the forwarder stops
 * listening too, because only a refusal tells a client that its operation did not happen.
 */
export class Forwarder {
  readonly #listen: () => Promise<Server>;
  readonly #target: Target;
  readonly #carry: Carry;
  readonly #sockets = new Set<Socket>();
  readonly #closed = new AbortController();
  #server: Server | undefined;
  #reopening: Promise<void> | undefined;
  /** Set while a fault has stopped the node behind a relay, and aborted by the restart. */
  #outage: AbortController | undefined;
  /** Set while the link to the target is cut. */
  #cut: { hidesRefusal: boolean } | undefined;

  constructor(listen: () => Promise<Server>, target: Target, carry: Carry = carryUnimpaired) {
    this.#listen = listen;
    this.#target = target;
    this.#carry = carry;
  }

  get isOpen(): boolean {
    return this.#server !== undefined;
  }

  async open(): Promise<void> {
    this.#server = await this.#listen();
    this.#server.on('connection', (client) => this.#forward(client)).on('error', () => undefined);
    if (this.#closed.signal.aborted) this.close();
  }

  /**
   * Probes the target now if its node has stopped or has been refusing connections. Afterwards the forwarder listens if
   * and only if the node is listening.
   */
  async follow(change?: NodeChange): Promise<void> {
    if (change === 'stopped' && this.#target.isRelay === true) this.#outage ??= new AbortController();
    if (change === 'restarted') {
      this.#outage?.abort();
      this.#outage = undefined;
    }
    if (this.isOpen && change !== 'stopped') return;
    // A probe that is under way may have begun before the target was back.
    await this.#reopening?.catch(() => undefined);
    await (this.isOpen ? this.#probe() : this.#reopen()).catch(() => undefined);
  }

  /** A refusal cannot cross a cut link, so during a cut the forwarder listens whatever the target does. */
  async setCut(isCut: boolean): Promise<void> {
    const before = this.#cut;
    if (isCut === (before !== undefined)) return;
    this.#cut = isCut ? { hidesRefusal: !this.isOpen } : undefined;
    if (isCut) await this.follow();
    else if (before?.hidesRefusal === true) await this.#probe().catch(() => undefined);
  }

  close(): void {
    this.#closed.abort();
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(client: Socket): void {
    const node = this.#adopt(new Socket());
    this.#carry(this.#adopt(client), node, () => this.#connect(node));
  }

  #refuseUntilBack(): void {
    if (this.#cut !== undefined) this.#cut.hidesRefusal = true;
    if (this.#cut !== undefined || this.#server === undefined) return;
    this.#server.close();
    this.#server = undefined;
    // Only `close` ends the attempts.
    retry(() => this.#reopen(), {
      timeoutMs: Infinity,
      intervalMs: POLL_MS,
      signal: this.#closed.signal,
    }).catch(() => undefined);
  }

  async #reopen(): Promise<void> {
    if (this.isOpen) return;
    await (this.#reopening ??= (this.#cut === undefined ? this.#probe() : Promise.resolve())
      .then(() => this.open())
      .finally(() => (this.#reopening = undefined)));
  }

  async #probe(): Promise<void> {
    const probe = this.#connect(this.#adopt(new Socket()));
    try {
      await once(probe, 'connect', { signal: AbortSignal.timeout(PROBE_MS) });
      if (this.#outage !== undefined) await awaitRelay(probe, this.#outage.signal);
    } finally {
      probe.destroy();
    }
  }

  #connect(socket: Socket): Socket {
    const { host, port, isRelay = false } = this.#target;
    // Without `isDirect`, the route hook could lead this connection back to a forwarder.
    const options = { host, port, isDirect: true };
    if (isRelay) failIfClosedUnread(socket);
    return socket
      .once('error', ({ code }: NodeJS.ErrnoException) => {
        // Unless a fault has stopped the node, an error other than a refusal does not mean that the node is down. The
        // node may have closed this connection itself, and may accept the next one.
        if (code === 'ECONNREFUSED' || (this.#outage !== undefined && socket.bytesRead === 0))
          this.#refuseUntilBack();
      })
      .connect(options);
  }

  #adopt(socket: Socket): Socket {
    this.#sockets.add(socket);
    socket.allowHalfOpen = true;
    return socket
      .setNoDelay()
      .on('error', () => undefined)
      .once('close', () => this.#sockets.delete(socket));
  }
}

/**
 * Fails a new connection that a relay closes without having read or written, so that the client gets a reset. An orderly close
 * would hide the failure.
 */
function failIfClosedUnread(socket: Socket): void {
  const dialledAt = performance.now();
  // This must run before the pipe's listener, which would pass on an orderly close.
  socket.prependOnceListener('end', () => {
    if (socket.bytesRead > 0 || !socket.writable || performance.now() - dialledAt > RELAY_MS) return;
    if (socket.bytesWritten === 0) socket.destroy(new Error('the relay has closed the connection'));
    // The relay's kernel has answered the unread bytes with a reset. After the end of the stream, only a write reveals
    // that reset.
    else socket.write('');
  });
}

/** Rejects if the relay closes the probe because its node refuses. */
async function awaitRelay(probe: Socket, restarted: AbortSignal): Promise<void> {
  const timer = setTimeout(() => probe.destroy(), RELAY_MS);
  probe.once('data', () => probe.destroy());
  await once(probe, 'close', { signal: restarted }).finally(() => clearTimeout(timer));
}
