/**
 * Certificate revocation lists (RFC 5280 §5). OpenSSL, as Node sets it up, demands a list of every authority of a chain, signed
 * with the right to do so, and otherwise refuses all certificates; and Node reads only the first list of a file. So the server looks
 * serial numbers up itself, after OpenSSL has verified the chain. Signatures of lists are not checked: `ca.crl` comes from the
 * operator, as `ca.crt` does.
 */
import type { DetailedPeerCertificate } from 'node:tls';

import { AsnConvert } from '@peculiar/asn1-schema';
import { Certificate, CertificateList, type Name } from '@peculiar/asn1-x509';

interface List {
  readonly serials: ReadonlySet<string>;
  /** In milliseconds since 1970; Infinity where the list does not say. */
  readonly endsAt: number;
}

const PEM_LIST = /-----BEGIN X509 CRL-----([^-]*)/g;
/** The library's own limit ends at some 2,000 revoked certificates. */
const UNLIMITED = { berOptions: { maxNodes: Number.MAX_SAFE_INTEGER } };

/** The lists of a file, by their issuers. */
export class Revocations {
  readonly #lists = new Map<string, List>();

  /** Throws if the text holds no list, or a damaged one. */
  constructor(pem: string) {
    for (const [, text = ''] of pem.matchAll(PEM_LIST)) {
      const { issuer, nextUpdate, revokedCertificates = [] } = parse(text).tbsCertList;
      const other = this.#lists.get(textOf(issuer));
      const serials = revokedCertificates.map(({ userCertificate }) => hexOf(userCertificate));
      this.#lists.set(textOf(issuer), {
        serials: new Set([...(other?.serials ?? []), ...serials]),
        endsAt: Math.max(other?.endsAt ?? 0, nextUpdate?.getTime().getTime() ?? Infinity),
      });
    }
    if (this.#lists.size === 0) throw new Error('ca.crl holds no list of revoked certificates');
  }

  /** When the first of the lists expires. */
  get endsAt(): number {
    return Math.min(...[...this.#lists.values()].map(({ endsAt }) => endsAt));
  }

  /** Whether one of these certificates, in DER, has issued a list. */
  hasListOf(authorities: readonly Buffer[]): boolean {
    return authorities.some((der) =>
      this.#lists.has(textOf(AsnConvert.parse(der, Certificate).tbsCertificate.subject)),
    );
  }

  /** Why a certificate or one of its issuers is refused at a time of day; null if none is. */
  whyRefused(chain: DetailedPeerCertificate, now: number): string | null {
    const links = new Set([chain]);
    for (const link of links) {
      const why = this.#whyRefused(link.raw, now);
      if (why !== null) return `the certificate with serial number ${link.serialNumber} ${why}`;
      if ((link.issuerCertificate as unknown) !== undefined) links.add(link.issuerCertificate);
    }
    return null;
  }

  #whyRefused(der: Buffer, now: number): string | null {
    try {
      const { issuer, serialNumber } = AsnConvert.parse(der, Certificate).tbsCertificate;
      const list = this.#lists.get(textOf(issuer));
      if (list === undefined) return null;
      if (list.serials.has(hexOf(serialNumber))) return 'is revoked in ca.crl';
      return list.endsAt < now ? 'is of an authority whose list in ca.crl has expired' : null;
    } catch {
      return 'cannot be read, and so not be looked up in ca.crl';
    }
  }
}

function parse(base64: string): CertificateList {
  try {
    return AsnConvert.parse(Buffer.from(base64, 'base64'), CertificateList, UNLIMITED);
  } catch (cause) {
    throw new Error('a list in ca.crl is damaged or incomplete', { cause });
  }
}

/** Names are equal whatever their case and their kinds of strings (RFC 5280 §7.1). */
function textOf(name: Name): string {
  const parts = [...name].flatMap((part) =>
    [...part].map(({ type, value }) => `${type}=${value.toString()}`),
  );
  return parts.join('\n').toLowerCase();
}

function hexOf(serial: ArrayBuffer): string {
  return Buffer.from(serial).toString('hex');
}
