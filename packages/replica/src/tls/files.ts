import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, type SecureContextOptions } from 'node:tls';

import { certificatesIn, trustAnchors } from './chain.ts';

/** Certificates as PEM. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
  /** The authorities that verify the other side; null if no certificate is requested from it. */
  readonly ca: string | null;
  /** Certificates that were revoked. */
  readonly crl?: string | null;
  /** The suites to use, as OpenSSL lists them. Default: those of Node. */
  readonly ciphers?: string | undefined;
}

/** The first byte of a file in DER, which is how most authorities publish their lists. */
const DER_SEQUENCE = 0x30;

/**
 * Reads a folder in the layout of Kubernetes and cert-manager: `tls.crt`, `tls.key`, and optionally `ca.crt` and
 * `ca.crl`. `decode` turns a PEM file into text.
 */
export function readCertificates(
  directory: string,
  decode: (bytes: Buffer, path: string) => string = (bytes) => bytes.toString(),
): CertificateFiles {
  const read = (name: string): Buffer => readFileSync(join(directory, name));
  const readIfThere = (name: string): Buffer | null => {
    try {
      return read(name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw error;
    }
  };
  const textOf = (name: string, bytes: Buffer | null): string | null =>
    bytes && decode(bytes, join(directory, name));
  const ca = textOf('ca.crt', readIfThere('ca.crt'));
  const crl = readIfThere('ca.crl');
  const files = {
    cert: decode(read('tls.crt'), join(directory, 'tls.crt')),
    key: decode(read('tls.key'), join(directory, 'tls.key')),
    // Issuers of public certificates leave `ca.crt` empty, so an empty file counts as missing.
    ca: isBlank(ca) ? null : ca,
    crl:
      crl?.[0] === DER_SEQUENCE
        ? `-----BEGIN X509 CRL-----\n${crl.toString('base64')}\n-----END X509 CRL-----\n`
        : textOf('ca.crl', crl),
  };
  contextOf(files);
  return files;
}

export function isBlank(text: string | null | undefined): boolean {
  return (text ?? '').trim() === '';
}

/**
 * Returns the options for `node:tls`. If a file cannot be loaded, throws an error that names the file. An empty file
 * must be caught here, because Node.js treats an empty string as no file, and then trusts the public authorities.
 * Revocation lists are handled by `Revocations`.
 */
export function contextOf({ cert, key, ca, ciphers }: CertificateFiles): SecureContextOptions {
  certificatesIn(cert, 'tls.crt');
  if (isBlank(key)) throw new Error('tls.key is empty');
  const context: SecureContextOptions = {
    cert,
    key,
    minVersion: 'TLSv1.2',
    ...(ca === null || isBlank(ca) ? {} : { ca: trustAnchors(certificatesIn(ca, 'ca.crt')) }),
    ...(ciphers === undefined ? {} : { ciphers }),
  };
  try {
    createSecureContext(context);
  } catch (cause) {
    const expected = 'expected the unencrypted key of the first certificate in tls.crt, in PEM';
    throw new Error(`tls.key cannot be used with tls.crt (${(cause as Error).message}): ${expected}`, {
      cause,
    });
  }
  return context;
}
