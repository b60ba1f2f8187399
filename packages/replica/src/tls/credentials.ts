import { constants, type X509Certificate } from 'node:crypto';
import {
  checkServerIdentity,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type SecureContextOptions,
} from 'node:tls';

import type { Clock } from '@seaworthy/core';
import type { TransportTls } from '@seaworthy/transport-ws';

import { certificatesIn, firstExpiry, leadsTo, SERVER_AUTH, type Expiry } from './chain.ts';
import { contextOf, isBlank, type CertificateFiles } from './files.ts';
import type { Revocations } from './revocations.ts';

/** One set of certificate files, loaded. */
export interface Credentials {
  readonly files: CertificateFiles;
  readonly context: SecureContextOptions;
  readonly certificate: X509Certificate;
  readonly expiry: Expiry;
  /** When the first revocation list expires, or Infinity if there is no list. */
  readonly revocationsEndAt: number;
  /** Whether there are revocation lists, but none from an authority in the files. */
  readonly hasForeignLists: boolean;
  /** Returns the reason why another party's verified certificate is refused, or null if it is accepted. */
  whyRevoked(chain: DetailedPeerCertificate): string | null;
  /** Whether a connection may stay open if its certificate was verified with earlier files. */
  stillTrusts(chain: DetailedPeerCertificate): boolean;
}

/** Loads the certificate files. If a file cannot be loaded, rejects with an error that names the file. */
export async function loadCredentials(
  files: CertificateFiles,
  clock: Pick<Clock, 'wallNow'>,
): Promise<Credentials> {
  const context = contextOf(files);
  const own = certificatesIn(files.cert, 'tls.crt');
  const authorities = context.ca === undefined ? [] : certificatesIn(files.ca ?? '', 'ca.crt');
  const revocations = await revocationsIn(files.crl ?? '');
  const whyRevoked = (chain: DetailedPeerCertificate): string | null =>
    revocations?.whyRefused(chain, clock.wallNow()) ?? null;
  // Cache the trusted certificates. Thousands of connections may share a certificate, and each check of a signature
  // blocks the event loop.
  const trusted = new Set<string>();
  return {
    files,
    // Session tickets are turned off. OpenSSL does not verify the certificate again when a session is resumed, and does
    // not keep the chain that the server would need to verify it.
    context: context.ca === undefined ? context : { ...context, secureOptions: constants.SSL_OP_NO_TICKET },
    certificate: own[0],
    expiry: firstExpiry(own, authorities),
    revocationsEndAt: revocations?.endsAt ?? Infinity,
    hasForeignLists: revocations?.hasListOf([...own, ...authorities].map(({ raw }) => raw)) === false,
    whyRevoked,
    stillTrusts: (chain) => {
      if (authorities.length > 0 && !trusted.has(chain.fingerprint256) && !leadsTo(chain, authorities))
        return false;
      trusted.add(chain.fingerprint256);
      return whyRevoked(chain) === null;
    },
  };
}

/** Only a server that has revocation lists spends the time to load the ASN.1 library. */
async function revocationsIn(pem: string): Promise<Revocations | null> {
  return isBlank(pem) ? null : new (await import('./revocations.ts')).Revocations(pem);
}

/**
 * Returns the TLS options for the peer transport. `name` is a name that all nodes' certificates contain instead of
 * their addresses.
 */
export function transportTls(
  credentials: Credentials,
  { name, isOptional = false }: { readonly name?: string | undefined; readonly isOptional?: boolean },
): TransportTls {
  const whyRevoked = (certificate: PeerCertificate): string | null =>
    credentials.whyRevoked(certificate as DetailedPeerCertificate);
  return {
    server: { ...credentials.context, requestCert: true, rejectUnauthorized: true },
    client: {
      ...credentials.context,
      checkServerIdentity: (host, certificate) => {
        const why = whyRevoked(certificate);
        return why === null ? checkServerIdentity(name ?? host, certificate) : new Error(why);
      },
    },
    isOptional,
    keeps: (chain) => credentials.stillTrusts(chain),
    // The same authority may have signed client certificates, which must not admit a peer.
    admits: (certificate) =>
      certificate.ext_key_usage?.includes(SERVER_AUTH) === true && whyRevoked(certificate) === null,
  };
}
