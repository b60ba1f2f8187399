import { Certificates, type CertificatesOptions } from '../tls/certificates.ts';
import { tryForPeers } from '../tls/test-handshake.ts';
import { isWildcard } from '../util/address.ts';
import type { Remedies } from '../util/remedies.ts';
import type { MemberOptions } from './member-options.ts';
import { isAlone } from './membership-options.ts';

/** Loads the certificates for connections to other nodes. Returns null if those connections do not use TLS. */
export async function openPeerCertificates(
  options: MemberOptions,
  remedies: Remedies,
): Promise<Certificates | null> {
  const { peerTls, members, id, clock, advertisePeers = members?.get(id) } = options;
  if (peerTls === undefined) return null;
  const isDialled = !isAlone(options) && advertisePeers !== undefined && !isWildcard(advertisePeers.host);
  const testHandshake: CertificatesOptions['testHandshake'] = (credentials) =>
    tryForPeers(credentials, peerTls.name ?? (isDialled ? advertisePeers.host : null), remedies);
  const onWarning = (message: string): void =>
    options.onWarning({ component: 'peers', code: 'certificates_unusable', message });
  const certificates = await Certificates.open({
    use: 'peers',
    read: peerTls.read,
    testHandshake,
    clock,
    onWarning,
  });
  if (certificates.current.context.ca === undefined)
    onWarning(
      'no authority (ca) was given, so any server certificate from a public authority is accepted as the certificate of a node',
    );
  return certificates;
}
