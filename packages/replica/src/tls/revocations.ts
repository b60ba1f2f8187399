/**
 * Certificate revocation lists (RFC 5280 §5). OpenSSL, as Node.js sets it up, requires a properly signed list from
 * every authority of a chain, and otherwise refuses all certificates. Node.js also reads only the first list in a file.
 * So the server looks up serial numbers itself, after OpenSSL has verified the chain. The signatures of the lists are
 * not checked, because `ca.crl` comes from the operator, as `ca.crt` does.
 */
import type { DetailedPeerCertificate } from 'node:tls';

import { AsnConvert } from '@peculiar/asn1-schema';
import { Certificate, TBSCertList, type Name } from '@peculiar/asn1-x509';

interface List {
  readonly serials: ReadonlySet<string>;
  /** When the list expires, in milliseconds since 1970. Infinity if the list does not say. */
  readonly endsAt: number;
}

const PEM_LIST = /-----BEGIN X509 CRL-----([^-]*)/g;
const SEQUENCE = 0x30;

/** The lists of a file, by their issuers. */
export class Revocations {
  readonly #lists = new Map<string, List>();

  /** Throws if the text holds no list, or a damaged one. */
  constructor(pem: string) {
    for (const [, text = ''] of pem.matchAll(PEM_LIST)) {
      const { header, serials } = parse(text);
      const { issuer, nextUpdate } = header;
      const other = this.#lists.get(textOf(issuer));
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

  /**
   * Returns the reason why a certificate or one of its issuers is refused at the wall-clock time `now`, or null if none
   * is refused.
   */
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
      if (list.serials.has(Buffer.from(serialNumber).toString('hex'))) return 'is revoked in ca.crl';
      return list.endsAt < now ? 'was issued by an authority whose list in ca.crl has expired' : null;
    } catch {
      return 'cannot be read, so it cannot be looked up in ca.crl';
    }
  }
}

/**
 * Parses a list's header with the library, and its entries by hand. The library takes 0.2 ms and 12 KB per entry. For
 * tens of thousands of entries, that would cost the node its leadership or exhaust its memory. Only the first field of
 * an entry, the serial number, is needed.
 */
function parse(base64: string): { readonly header: TBSCertList; readonly serials: readonly string[] } {
  try {
    const fields = elementsIn(firstIn(firstIn(Buffer.from(base64, 'base64')).content).content);
    // The entries are the third sequence, after the signature algorithm and the issuer.
    const entries = fields.filter(({ whole }) => whole[0] === SEQUENCE)[2];
    const others = fields.filter((field) => field !== entries).map(({ whole }) => whole);
    const withoutEntries = Buffer.concat([Buffer.of(SEQUENCE, 0x80), ...others, Buffer.of(0, 0)]);
    const serials = elementsIn(entries?.content ?? Buffer.alloc(0)).map(({ content }) =>
      firstIn(content).content.toString('hex'),
    );
    return { header: AsnConvert.parse(withoutEntries, TBSCertList), serials };
  } catch (cause) {
    throw new Error('a list in ca.crl is damaged or incomplete', { cause });
  }
}

interface Element {
  readonly whole: Buffer;
  readonly content: Buffer;
}

function elementsIn(der: Buffer): readonly Element[] {
  const elements: Element[] = [];
  for (let rest = der; rest.length > 0;) {
    const element = firstIn(rest);
    elements.push(element);
    rest = rest.subarray(element.whole.length);
  }
  return elements;
}

/**
 * Reads the first DER element, which consists of a tag, a length and the content (X.690 §8.1). A length of 128 or more
 * takes additional bytes, and the first length byte gives their number.
 */
function firstIn(der: Buffer): Element {
  const first = der.readUInt8(1);
  const start = first < 0x80 ? 2 : 2 + first - 0x80;
  const end = start + (first < 0x80 ? first : der.readUIntBE(2, start - 2));
  if (end > der.length) throw new RangeError('an element is truncated');
  return { whole: der.subarray(0, end), content: der.subarray(start, end) };
}

/**
 * Normalizes a name for comparison. Names are equal regardless of their case and their string types (RFC 5280 §7.1).
 */
function textOf(name: Name): string {
  const parts = [...name].flatMap((part) =>
    [...part].map(({ type, value }) => `${type}=${value.toString()}`),
  );
  return parts.join('\n').toLowerCase();
}
