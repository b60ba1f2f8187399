import { once } from 'node:events';
import { Socket, type Server } from 'node:net';

import { retry } from '../../../util/retry.ts';
import type { HostPort } from '../../environment/local/proxy/link-proxy.ts';
import { Pipe } from './pipe.ts';

const POLL_MS = 100;
const PROBE_MS = 1000;

/** Joins a client to the socket that `dial` opens. */
type Carry = (client: Socket, dial: () => Socket) => unknown;

const carryUnimpaired: Carry = (client, dial) => {
  const node = dial();
  return [new Pipe(client, node), new Pipe(node, client)];
};

/**
 * Leads the connections of a listening socket to a target. While the target refuses connections it does not listen
 * either, since only a refusal tells a client that its operation did not happen.
 */
export class Forwarder {
  readonly #listen: () => Promise<Server>;
  readonly #target: HostPort;
  readonly #carry: Carry;
  readonly #sockets = new Set<Socket>();
  readonly #closed = new AbortController();
  #server: Server | undefined;
  #reopening: Promise<void> | undefined;

  constructor(listen: () => Promise<Server>, target: HostPort, carry: Carry = carryUnimpaired) {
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

  /** Asks the target now, and listens exactly if it does. */
  async follow(): Promise<void> {
    // A probe that is under way may have begun before the target was back.
    await this.#reopening?.catch(() => undefined);
    await (this.isOpen ? this.#probe() : this.#reopen()).catch(() => undefined);
  }

  close(): void {
    this.#closed.abort();
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(client: Socket): void {
    this.#carry(this.#adopt(client), () => this.#connect());
  }

  #refuseUntilBack(): void {
    if (this.#server === undefined) return;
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
    await (this.#reopening ??= this.#probe()
      .then(() => this.open())
      .finally(() => (this.#reopening = undefined)));
  }

  async #probe(): Promise<void> {
    const probe = this.#connect();
    await once(probe, 'connect', { signal: AbortSignal.timeout(PROBE_MS) }).finally(() => probe.destroy());
  }

  #connect(): Socket {
    // Without `isDirect`, the route hook could lead this connection back to a forwarder.
    const options = { ...this.#target, isDirect: true };
    return this.#adopt(new Socket())
      .once('error', ({ code }: NodeJS.ErrnoException) => {
        if (code === 'ECONNREFUSED') this.#refuseUntilBack();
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
