import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';

/** Extended key usages (RFC 5280 §4.2.1.12). */
export const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
export const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
const ENCODED_USAGES: readonly (readonly [string, string])[] = [
  [SERVER_AUTH, '06082b06010505070301'],
  [CLIENT_AUTH, '06082b06010505070302'],
];
const PEM_CERTIFICATE = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(?:-----END [A-Z\d ]+-----)?/g;

/** The certificates of a PEM file, in their order. Throws if there is none, or if one is cut short. */
export function certificatesIn(pem: string, file: string): readonly [X509Certificate, ...X509Certificate[]] {
  const [first, ...others] = (pem.match(PEM_CERTIFICATE) ?? []).map((text, at) => {
    try {
      return new X509Certificate(text);
    } catch (cause) {
      throw new Error(`certificate ${at + 1} in ${file} is damaged or incomplete`, { cause });
    }
  });
  if (first === undefined) throw new Error(`${file} holds no certificate in PEM`);
  return [first, ...others];
}

/**
 * Whether a certificate may be used for a purpose. A certificate that lists no purposes may be used for any purpose.
 */
export function allows(certificate: X509Certificate, usage: string): boolean {
  return (certificate.keyUsage as readonly string[] | undefined)?.includes(usage) ?? true;
}

/**
 * Returns the authorities as PEM. OpenSSL ends a chain only at a root or at a certificate that is marked as trusted. An
 * intermediate authority whose root is missing therefore gets that mark. `allowPartialTrustChain` cannot be used
 * instead, because Node's servers do not pass that option on.
 */
export function trustAnchors(authorities: readonly X509Certificate[]): string {
  const needsMark = (it: X509Certificate): boolean => it.ca && !authorities.some((by) => it.checkIssued(by));
  return authorities.map((it) => (needsMark(it) ? markedAsTrusted(it) : it.toString())).join('');
}

/**
 * Encodes a certificate as `openssl x509 -addtrust` does: the certificate, followed by a sequence that contains the
 * sequence of its usages.
 */
function markedAsTrusted(certificate: X509Certificate): string {
  const usages = ENCODED_USAGES.filter(([usage]) => allows(certificate, usage)).map(([, hex]) => hex);
  const trust = Buffer.from(usages.join(''), 'hex');
  const header = Buffer.of(0x30, trust.length + 2, 0x30, trust.length);
  const text = Buffer.concat([certificate.raw, header, trust])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${text}-----END TRUSTED CERTIFICATE-----\n`;
}

/**
 * Whether a chain of valid signatures leads from another party's certificate to one of `authorities`. The signatures
 * must be checked here, because Node links the chain by names alone.
 */
export function leadsTo(chain: DetailedPeerCertificate, authorities: readonly X509Certificate[]): boolean {
  const links = new Set([chain]);
  let issued: X509Certificate | undefined;
  for (const link of links) {
    const certificate = new X509Certificate(link.raw);
    if (issued !== undefined && !isSignedBy(issued, certificate)) return false;
    if (authorities.some((it) => it.raw.equals(link.raw) || isSignedBy(certificate, it))) return true;
    issued = certificate;
    if ((link.issuerCertificate as unknown) !== undefined) links.add(link.issuerCertificate);
  }
  return false;
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** A certificate that is needed for handshakes, and when it expires, in milliseconds since 1970. */
export interface Expiry {
  readonly endsAt: number;
  /** Its subject and its file. */
  readonly what: string;
}

/**
 * Finds which expires first: this node's certificate, one of its issuers, or the authority that expires last. If an
 * issuer appears twice, as it does during its renewal, the later expiry counts.
 */
export function firstExpiry(
  own: readonly [X509Certificate, ...X509Certificate[]],
  authorities: readonly X509Certificate[],
): Expiry {
  const latestFirst = [...authorities, ...own].sort((a, b) => endOf(b) - endOf(a));
  const needed = new Set([own[0]]);
  for (const certificate of needed) {
    const issuer = latestFirst.find((it) => certificate.checkIssued(it));
    if (issuer !== undefined) needed.add(issuer);
  }
  const lastAuthority = latestFirst.filter((it) => authorities.includes(it)).slice(0, 1);
  const first = [...needed, ...lastAuthority].reduce((a, b) => (endOf(b) < endOf(a) ? b : a));
  const file = own.includes(first) ? 'tls.crt' : 'ca.crt';
  return { endsAt: endOf(first), what: `${subjectOf(first)} in ${file}` };
}

export function subjectOf({ subject }: X509Certificate): string {
  return (subject as string | undefined)?.replaceAll('\n', ', ') ?? 'without a subject';
}

function endOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}
