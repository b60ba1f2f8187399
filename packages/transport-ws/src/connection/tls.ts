import type { ServerOptions } from 'node:https';
import type { Server, Socket } from 'node:net';
import type { ConnectionOptions, DetailedPeerCertificate, PeerCertificate, TLSSocket } from 'node:tls';

/**
 * The TLS options, which are passed to Node's `https` server and `tls` client. For mutual TLS, set `cert`, `key` and
 * `ca` on both sides, and also `requestCert: true` and `rejectUnauthorized: true` on the server.
 */
export interface TransportTls {
  readonly server: ServerOptions;
  readonly client: ConnectionOptions;
  /**
   * Whether unencrypted connections are accepted too, and peers are dialled with or without TLS. This lets the nodes of
   * a cluster switch to TLS one at a time. Default false.
   */
  readonly isOptional?: boolean;
  /** Whether the owner of a valid certificate may be a peer. By default, every valid certificate is admitted. */
  readonly admits?: (certificate: PeerCertificate) => boolean;
  /**
   * @internal Whether an existing connection stays open when these options replace the previous options. By default,
   * all connections stay open.
   */
  readonly keeps?: (chain: DetailedPeerCertificate) => boolean;
}

/** The open connections whose other end has shown a valid certificate. */
export class VerifiedSockets {
  readonly #sockets = new Set<TLSSocket>();

  add(socket: Socket | TLSSocket): void {
    if ('authorized' in socket && socket.authorized)
      this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
  }

  closeUntrusted({ keeps }: TransportTls): void {
    for (const socket of this.#sockets)
      if (!socket.destroyed && keeps?.(socket.getPeerCertificate(true)) === false) socket.destroy();
  }
}

/** The first byte of a TLS connection (RFC 8446, 5.1). */
const HANDSHAKE = 0x16;
const ENDS = ['end', 'error', 'timeout'] as const;

/**
 * Lets a server of `node:https` or `node:tls` accept unencrypted connections too. A client that sends nothing for
 * `patienceMs` is disconnected.
 */
export function acceptPlainToo(server: Server, patienceMs: number): void {
  const secure = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    const giveUp = (): void => void socket.destroy();
    const look = (): void => {
      const first = socket.read(1) as Buffer | null;
      if (first === null) return;
      socket.off('readable', look).setTimeout(0);
      for (const event of ENDS) socket.off(event, giveUp);
      socket.unshift(first);
      if (first[0] === HANDSHAKE) for (const listener of secure) listener.call(server, socket);
      else server.emit('secureConnection', socket);
    };
    for (const event of ENDS) socket.on(event, giveUp);
    socket.on('readable', look).setTimeout(patienceMs);
  });
}
