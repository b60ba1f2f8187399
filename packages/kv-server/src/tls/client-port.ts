import type { Socket } from 'node:net';
import type { Server, TlsOptions, TLSSocket } from 'node:tls';

import type { Certificates, ClientTls } from '@seaworthy/replica/internal';

export const HANDSHAKE_TIMEOUT_MS = 5_000;

export interface ListenerTls extends Omit<ClientTls, 'read'> {
  readonly certificates: Certificates;
}

/** The options that a server of `node:tls` needs for client connections. */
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
 * Keeps a server's certificates current, and enforces the revocation lists. New connections are checked before they
 * reach the listeners that the server has at the time of this call. Open connections are checked whenever the files
 * change, which also closes the connections whose authority was removed.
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
      // As with any invalid certificate, the client may still authenticate with a password or a token.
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
