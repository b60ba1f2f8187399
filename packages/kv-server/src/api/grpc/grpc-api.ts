import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

import type { Clock } from '@seaworthy/core';

import type { TrackedConnection } from '../../admission/connection-limiter.ts';
import { InputThrottle } from '../../admission/input-throttle.ts';
import { outputOf } from '../../admission/output-account.ts';
import type { GrpcMeter } from '../../health/grpc-meter.ts';
import type { KvService } from '../../service/kv-service.ts';
import { remoteOf } from '../../util/remote-address.ts';
import type { HostCheck } from '../shared/host-check.ts';
import { GrpcConnection } from './grpc-connection.ts';
import type { Http2Error } from './http2/errors.ts';
import { Http2Session } from './http2/session.ts';
import type { Method } from './method.ts';

export interface GrpcApiOptions {
  readonly service: KvService;
  readonly clock: Clock;
  /** The methods by their paths, such as `/etcdserverpb.KV/Put`. */
  readonly methods: ReadonlyMap<string, Method>;
  readonly meter: GrpcMeter;
  /** Default: calls are accepted under any host name. */
  readonly hosts?: HostCheck;
  /** Whether any method is still working for a call that has ended. Default: never. */
  readonly hasUnfinishedWork?: () => boolean;
  /** Called when a client violates the protocol. */
  readonly onViolation: (remote: string, error: Http2Error) => void;
  /** Called with an error that no client caused. */
  readonly onInternal: (error: unknown) => void;
}

/** The gRPC server. */
export class GrpcApi {
  readonly #options: GrpcApiOptions;
  readonly #connections = new Set<GrpcConnection>();
  readonly #streams = { count: 0 };
  #isDraining = false;

  constructor(options: GrpcApiOptions) {
    this.#options = options;
  }

  get connections(): number {
    return this.#connections.size;
  }

  /**
   * Takes over a connection from which no bytes have been consumed, and returns it for the connection limiter. While
   * the server is recovering, it closes the connection instead and returns null. That makes gRPC clients try another
   * server, whereas most of them give up if only their calls are refused.
   */
  take(
    socket: Socket,
    throttle: InputThrottle = new InputThrottle(this.#options.clock),
  ): TrackedConnection | null {
    const { clock, service, onViolation, onInternal } = this.#options;
    if (!service.hasRecovered) {
      socket.destroy();
      return null;
    }
    // RFC 9113, section 9.2.1.
    if (socket instanceof TLSSocket) socket.disableRenegotiation();
    const remote = remoteOf(socket);
    const connection = new GrpcConnection(this.#options, socket, this.#streams);
    this.#connections.add(connection);
    const session = new Http2Session({
      socket,
      clock,
      output: outputOf(socket) ?? {
        hold: () => undefined,
        reportDrop: () => undefined,
        isBlocked: false,
        progressAt: -Infinity,
      },
      maxStreams: service.limits.inFlight,
      postpones: throttle.follow(socket, service.memory),
      together: (read) => service.togetherUnordered(read),
      onRequest: (stream, headers) => connection.begin(stream, headers),
      onWritable: () => connection.onWritable(),
      onInternal,
      onEnd: (violation) => {
        this.#connections.delete(connection);
        connection.close();
        if (violation !== null) onViolation(remote, violation);
      },
    });
    connection.attach(session);
    if (this.#isDraining) connection.drain();
    return connection;
  }

  /** Sends GOAWAY, and keeps serving the calls that clients make before they receive it. */
  drain(): void {
    this.#isDraining = true;
    for (const connection of this.#connections) connection.drain();
  }

  get isDrained(): boolean {
    return [...this.#connections].every((connection) => connection.isDrained);
  }

  /** Whether a finite call is open, or work continues for a call that has ended. */
  get isWorking(): boolean {
    return (
      this.#options.hasUnfinishedWork?.() === true ||
      [...this.#connections].some(({ isWorking }) => isWorking)
    );
  }

  /**
   * Graceful shutdown: refuses new calls, ends streams, and closes each connection when its other calls are
   * done.
   */
  close(): void {
    for (const connection of [...this.#connections]) connection.finish();
  }

  closeNow(): void {
    for (const connection of [...this.#connections]) connection.closeNow();
  }
}
