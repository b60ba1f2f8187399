import type { Socket } from 'node:net';
import type { Server, TlsOptions, TLSSocket } from 'node:tls';

import type { Certificates, ClientTls } from '@seaworthy/replica/internal';

export const HANDSHAKE_TIMEOUT_MS = 5_000;

export interface ListenerTls extends Omit<ClientTls, 'read'> {
  readonly certificates: Certificates;
}

/** What servers of `node:tls` need for the connections of clients. */
export function serverTls({ certificates, requireCertificate = false }: ListenerTls): TlsOptions {
  const { context } = certificates.current;
  return {
    ...context,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    requestCert: context.ca !== undefined,
    rejectUnauthorized: requireCertificate,
  };
}

/**
 * Keeps a server's certificates current, and applies the lists of revoked certificates: to new connections, before the listeners that
 * the server has now see them, and to open ones whenever the files change. That also closes those whose authority was removed.
 */
export function followCertificates(server: Server, { certificates, requireCertificate }: ListenerTls): void {
  const identified = new Set<TLSSocket>();
  const isRevoked = (socket: TLSSocket): boolean =>
    certificates.current.whyRevoked(socket.getPeerCertificate(true)) !== null;
  const listeners = server.listeners('secureConnection') as ((socket: Socket) => void)[];
  server.removeAllListeners('secureConnection');
  server.on('secureConnection', (socket: Socket | TLSSocket) => {
    if ('authorized' in socket && socket.authorized) {
      if (!isRevoked(socket)) identified.add(socket.once('close', () => identified.delete(socket)));
      else if (requireCertificate === true) return void socket.destroy();
      // As with any certificate that is not valid, the client may still show a password or a token.
      else socket.authorized = false;
    }
    for (const listener of listeners) listener.call(server, socket);
  });
  certificates.onRenewal((credentials) => {
    server.setSecureContext(credentials.context);
    for (const socket of identified)
      if (!socket.destroyed && !credentials.stillTrusts(socket.getPeerCertificate(true))) socket.destroy();
  });
}
