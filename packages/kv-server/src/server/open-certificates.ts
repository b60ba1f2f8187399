import { Certificates, tryForClients } from '@seaworthy/replica/internal';

import type { CompleteOptions } from './server-options.ts';

/**
 * Opens the certificates for client connections, or returns null without TLS. Warns about options that conflict with
 * the TLS setup.
 */
export async function openClientCertificates(options: CompleteOptions): Promise<Certificates | null> {
  const { tls, advertiseClients, onWarning } = options;
  if (tls === undefined) return null;
  const warn = (code: string, message: string): void => onWarning({ component: 'clients', code, message });
  const certificates = await Certificates.open({
    use: 'clients',
    read: tls.read,
    testHandshake: tryForClients,
    clock: options.clock,
    onWarning: (message) => warn('certificates_unusable', message),
  });
  if (tls.requireCertificate === true && certificates.current.context.ca === undefined)
    warn('certificates_unusable', 'clients are not asked for certificates, as no authority (ca) was given');
  if (tls.requireCertificate === true && tls.isOptional === true)
    warn(
      'certificates_unusable',
      'clients that connect without TLS need no certificate. Restart without --tls-optional once all of them use TLS',
    );
  if (advertiseClients !== undefined && advertisedUrl(advertiseClients, options) !== advertiseClients)
    warn(
      'advertised_url',
      `this server takes only TLS, so it advertises ${advertisedUrl(advertiseClients, options)} instead of ${advertiseClients}. Correct --advertise-clients`,
    );
  return certificates;
}

/**
 * The URL to advertise to clients. A server that accepts only TLS never sends clients to an `http://` address, where
 * they would send their tokens in clear text.
 */
export function advertisedUrl(url: string, { tls }: Pick<CompleteOptions, 'tls'>): string {
  return tls === undefined || tls.isOptional === true ? url : url.replace(/^http:/i, 'https:');
}
