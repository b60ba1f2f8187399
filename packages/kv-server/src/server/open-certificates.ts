import {
  Certificates,
  type CertificatesOptions,
  isWildcard,
  tryForClients,
  tryForPeers,
} from '@seaworthy/replica/internal';

import type { CompleteOptions } from './server-options.ts';

/** The certificates for clients; null without TLS. Warns of options that do not go with them. */
export async function openClientCertificates(options: CompleteOptions): Promise<Certificates | null> {
  const { tls, advertiseClients, onWarning } = options;
  if (tls === undefined) return null;
  const certificates = await open(options, { use: 'clients', read: tls.read, testHandshake: tryForClients });
  const warn = (code: string, message: string): void => onWarning({ component: 'clients', code, message });
  if (tls.requireCertificate === true && certificates.current.context.ca === undefined)
    warn('certificates_unusable', 'clients are not asked for certificates, as no authority (ca) was given');
  if (tls.requireCertificate === true && tls.isOptional === true)
    warn(
      'certificates_unusable',
      'clients that come without TLS need no certificate. Restart without --tls-optional once all of them use TLS',
    );
  if (advertiseClients !== undefined && advertisedUrl(advertiseClients, options) !== advertiseClients)
    warn(
      'advertised_url',
      `this server takes only TLS, so it advertises ${advertisedUrl(advertiseClients, options)} instead of ${advertiseClients}. Correct --advertise-clients`,
    );
  return certificates;
}

/** The certificates for other nodes; null without TLS. */
export async function openPeerCertificates(options: CompleteOptions): Promise<Certificates | null> {
  const { peerTls, members, id, join, discover, advertisePeers = members?.get(id) } = options;
  if (peerTls === undefined) return null;
  const hasPeers = (members?.size ?? 1) > 1 || join !== undefined || discover !== undefined;
  const address =
    hasPeers && advertisePeers !== undefined && !isWildcard(advertisePeers.host) ? advertisePeers.host : null;
  const testHandshake: CertificatesOptions['testHandshake'] = (credentials) =>
    tryForPeers(credentials, peerTls.name ?? address);
  const certificates = await open(options, { use: 'peers', read: peerTls.read, testHandshake });
  if (certificates.current.context.ca === undefined) {
    const message =
      'no authority (ca) was given, so every server certificate of a public authority counts as that of a node';
    options.onWarning({ component: 'peers', code: 'certificates_unusable', message });
  }
  return certificates;
}

/**
 * A server that takes only TLS never sends clients to an `http://` address, where they would show their
 * tokens in clear.
 */
export function advertisedUrl(url: string, { tls }: Pick<CompleteOptions, 'tls'>): string {
  return tls === undefined || tls.isOptional === true ? url : url.replace(/^http:/i, 'https:');
}

function open(
  { clock, onWarning }: CompleteOptions,
  own: Pick<CertificatesOptions, 'use' | 'read' | 'testHandshake'>,
): Promise<Certificates> {
  const warn = (message: string): void =>
    onWarning({ component: own.use, code: 'certificates_unusable', message });
  return Certificates.open({ ...own, clock, onWarning: warn });
}
