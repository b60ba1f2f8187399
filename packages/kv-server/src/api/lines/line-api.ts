import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';

import type { Clock } from '@seaworthy/core';
import type { Address } from '@seaworthy/replica/internal';
import { acceptPlainToo } from '@seaworthy/transport-ws/internal';

import type { ConnectionLimiter } from '../../admission/connection-limiter.ts';
import { openAccount } from '../../admission/output-account.ts';
import { TickBudget } from '../../admission/tick-budget.ts';
import type { Semaphore } from '../../admission/semaphore.ts';
import type { KvService } from '../../service/kv-service.ts';
import {
  followCertificates,
  HANDSHAKE_TIMEOUT_MS,
  serverTls,
  type ListenerTls,
} from '../../tls/client-port.ts';
import { listenAt } from '../../util/listen.ts';
import { ApiError } from '../shared/api-error.ts';
import { LineConnection } from './line-connection.ts';

/** Handling a line takes a few tens of microseconds. */
const LINES_PER_TICK = 64;
/** Idle time before TCP keepalive probes start. */
const KEEP_ALIVE_MS = 30_000;

export interface LineApiOptions {
  readonly listen: Address;
  readonly service: KvService;
  readonly clock: Clock;
  /** The limiter shared by all client connections. */
  readonly limiter: ConnectionLimiter;
  readonly watchers: Semaphore;
  /** Called with an error that no client caused. */
  readonly onInternal: (error: unknown) => void;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
}

/** The line protocol: newline-delimited JSON over TCP, on its own port. */
export class LineApi {
  readonly #server: Server;
  readonly #options: LineApiOptions;
  readonly #budget: TickBudget;
  readonly #open = new Map<Socket, LineConnection>();
  /** Total number of connections rejected at the limit. */
  turnedAway = 0;

  private constructor(options: LineApiOptions) {
    this.#options = options;
    this.#budget = new TickBudget(options.clock, LINES_PER_TICK);
    const { tls } = options;
    const common = {
      allowHalfOpen: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
      noDelay: true,
    };
    const receive = (socket: Socket): void => this.#receive(socket);
    if (tls === undefined) {
      this.#server = createServer(common, receive);
      return;
    }
    const server = createTlsServer({ ...common, ...serverTls(tls) }, receive);
    followCertificates(server, tls);
    if (tls.isOptional === true) acceptPlainToo(server, HANDSHAKE_TIMEOUT_MS);
    this.#server = server;
  }

  /** Opens the port. Rejects with the errors of `net.Server`, such as `EADDRINUSE`. */
  static async open(options: LineApiOptions): Promise<LineApi> {
    const api = new LineApi(options);
    await listenAt(api.#server, options.listen);
    return api;
  }

  /** The bound address. */
  get address(): Address {
    const { address: host, port } = this.#server.address() as { address: string; port: number };
    return { host, port };
  }

  /** Stops accepting connections. Open connections are still served. */
  stopListening(): void {
    this.#server.close();
  }

  /** @internal */
  get traffic(): number {
    return [...this.#open.keys()].reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, 0);
  }

  /** @internal */
  isWorkingSince(time: number): boolean {
    return [...this.#open.values()].some((connection) => connection.isWorkingSince(time));
  }

  /** Stops accepting connections, and resolves when the open ones have drained. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const connection of this.#open.values()) connection.close();
    await closed;
  }

  /** Ends the connections that are still open. */
  closeNow(): void {
    for (const socket of this.#open.keys()) socket.destroy();
  }

  #receive(socket: Socket): void {
    const { limiter, ...others } = this.#options;
    openAccount(socket, others.service.memoryGuard.output);
    const connection = new LineConnection({ ...others, socket, budget: this.#budget });
    this.#open.set(socket, connection);
    socket.once('close', () => {
      this.#open.delete(socket);
      limiter.release(connection);
    });
    if (limiter.take(connection, others.service.memoryGuard.admitsConnection(socket)))
      return void connection.serve();
    this.turnedAway++;
    connection.refuse(new ApiError('busy', 'the maximum number of connections is reached'));
  }
}
