import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';

import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as asn1 from '@peculiar/asn1-x509';

/** A certificate and its key, each as PEM. */
export interface Issued {
  readonly certificate: string;
  readonly key: string;
}

export interface Subject {
  /** The common name, which is the name of a user or a node. */
  readonly name: string;
  /** The host names and addresses of a server. Empty for a client. */
  readonly hosts: readonly string[];
}

/** In milliseconds since 1970. */
export interface Validity {
  readonly from: number;
  readonly to: number;
}

const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
/** Certificates are backdated by this much, because the clocks of other machines may be behind. */
const GRACE_MS = 3_600_000;

/** Creates a self-signed certificate authority. */
export function createAuthority(name: string, validity: Validity): Issued {
  return issue(name, validity, null, [
    extension(
      asn1.id_ce_basicConstraints,
      new asn1.BasicConstraints({ cA: true, pathLenConstraint: 0 }),
      true,
    ),
    extension(
      asn1.id_ce_keyUsage,
      new asn1.KeyUsage(asn1.KeyUsageFlags.keyCertSign | asn1.KeyUsageFlags.cRLSign),
      true,
    ),
  ]);
}

/**
 * Creates a certificate signed by `authority`. If there are hosts, the certificate is for a server, which also uses it
 * to authenticate as a client to its peers. Without hosts, the certificate is for a client.
 */
export function createCertificate({ name, hosts }: Subject, validity: Validity, authority: Issued): Issued {
  const names = hosts.map((host) =>
    isIP(host) === 0
      ? new asn1.GeneralName({ dNSName: host })
      : new asn1.GeneralName({ iPAddress: inHex(host) }),
  );
  const uses = hosts.length === 0 ? [asn1.id_kp_clientAuth] : [asn1.id_kp_serverAuth, asn1.id_kp_clientAuth];
  return issue(name, validity, authority, [
    extension(asn1.id_ce_basicConstraints, new asn1.BasicConstraints(), true),
    extension(asn1.id_ce_keyUsage, new asn1.KeyUsage(asn1.KeyUsageFlags.digitalSignature), true),
    extension(asn1.id_ce_extKeyUsage, new asn1.ExtendedKeyUsage(uses)),
    ...(names.length === 0
      ? []
      : [extension(asn1.id_ce_subjectAltName, new asn1.SubjectAlternativeName(names))]),
  ]);
}

/**
 * Writes an IPv6 address entirely in hexadecimal. The ASN.1 library misreads an address that ends in dotted form, such
 * as `::ffff:10.0.0.1`.
 */
function inHex(address: string): string {
  return isIP(address) === 6 ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address;
}

/** RFC 5280, 4.1. Without an authority, the certificate is self-signed. */
function issue(
  name: string,
  { from, to }: Validity,
  authority: Issued | null,
  extensions: readonly asn1.Extension[],
): Issued {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signer = authority === null ? privateKey : createPrivateKey(authority.key);
  const subjectKey = publicKey.export({ type: 'spki', format: 'der' });
  const signerKey = createPublicKey(signer).export({ type: 'spki', format: 'der' });
  const algorithm = new asn1.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const keyId = new asn1.SubjectKeyIdentifier(digestOf(subjectKey));
  const signerId = new asn1.AuthorityKeyIdentifier({
    keyIdentifier: new asn1.KeyIdentifier(digestOf(signerKey)),
  });
  const content = new asn1.TBSCertificate({
    version: asn1.Version.v3,
    // Every certificate has a fresh key, so the key's digest serves as a random serial number.
    serialNumber: digestOf(subjectKey),
    signature: algorithm,
    issuer: authority === null ? nameOf(name) : subjectOf(authority),
    validity: new asn1.Validity({ notBefore: new Date(from - GRACE_MS), notAfter: new Date(to) }),
    subject: nameOf(name),
    subjectPublicKeyInfo: AsnConvert.parse(subjectKey, asn1.SubjectPublicKeyInfo),
    extensions: new asn1.Extensions([
      ...extensions,
      extension(asn1.id_ce_subjectKeyIdentifier, keyId),
      extension(asn1.id_ce_authorityKeyIdentifier, signerId),
    ]),
  });
  const certificate = new asn1.Certificate({
    tbsCertificate: content,
    signatureAlgorithm: algorithm,
    signatureValue: bufferOf(sign('sha256', Buffer.from(AsnConvert.serialize(content)), signer)),
  });
  return {
    certificate: new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

function extension(extnID: string, value: object, critical = false): asn1.Extension {
  return new asn1.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function nameOf(name: string): asn1.Name {
  const value = new asn1.AttributeValue({ utf8String: name });
  return new asn1.Name([
    new asn1.RelativeDistinguishedName([new asn1.AttributeTypeAndValue({ type: COMMON_NAME, value })]),
  ]);
}

function subjectOf({ certificate }: Issued): asn1.Name {
  return AsnConvert.parse(new X509Certificate(certificate).raw, asn1.Certificate).tbsCertificate.subject;
}

/** A 19-byte digest whose first byte is between 1 and 127, so that it is also a positive DER integer. */
function digestOf(key: Buffer): ArrayBuffer {
  const digest = createHash('sha256').update(key).digest().subarray(0, 19);
  digest[0] = ((digest[0] as number) & 0x3f) | 0x40;
  return bufferOf(digest);
}

function bufferOf(bytes: Buffer): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}
