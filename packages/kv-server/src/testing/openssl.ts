import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Issued } from '../commands/certs/certificate.ts';

export const hasOpenssl: boolean = spawnSync('openssl', ['version']).status === 0;

export const AUTHORITY = 'basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign';
export const NODE = 'subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth';
export const CLIENT = 'extendedKeyUsage=clientAuth';

/** The settings of `openssl ca`. */
const config = `[ca]
default_ca=it
[it]
database=index
default_md=sha256
default_crl_days=30
crlnumber=number
rand_serial=yes
policy=subject
[subject]
organizationName=supplied
commonName=supplied
`;

/**
 * Runs `openssl` commands in a temporary folder that contains `files`, and returns the contents of the file `out` that
 * they write.
 */
function openssl(files: Readonly<Record<string, string>>, ...commands: readonly string[]): string {
  const cwd = mkdtempSync(join(tmpdir(), 'seaworthy-'));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    for (const command of commands) execFileSync('openssl', command.split(' '), { cwd, stdio: 'pipe' });
    return readFileSync(join(cwd, 'out'), 'utf8');
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/**
 * Issues a certificate that is signed by `signer`, or is self-signed if `signer` is null. If `days` is negative, the
 * certificate has already expired.
 */
export function issue(name: string, extensions: string, signer: Issued | null, days = 365): Issued {
  const key = openssl({}, 'genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out out');
  const signedBy = signer === null ? '-signkey key' : '-CA ca -CAkey ca-key -CAcreateserial';
  // Use `ca` for an expired certificate. In OpenSSL 3.5, `x509` refuses negative days, and in 3.0 it does not accept
  // dates.
  const sign =
    days < 0
      ? 'ca -batch -notext -config config -cert ca -keyfile ca-key -outdir . -startdate 200101000000Z -enddate 200102000000Z'
      : `x509 -req -days ${days} ${signedBy}`;
  const certificate = openssl(
    { key, extensions, config, index: '', ca: signer?.certificate ?? '', 'ca-key': signer?.key ?? '' },
    `req -new -key key -subj /O=Test/CN=${name} -out request`,
    `${sign} -in request -extfile extensions -out out`,
  );
  return { certificate, key };
}

/** An authority's list of revoked certificates, valid for 30 days. */
export function revoke({ certificate, key }: Issued, ...revoked: readonly Issued[]): string {
  const as = 'ca -config config -cert certificate -keyfile key';
  const files = Object.fromEntries(revoked.map((it, at) => [`revoked-${at}`, it.certificate]));
  const commands = Object.keys(files).map((name) => `${as} -revoke ${name}`);
  return openssl(
    { ...files, config, certificate, key, index: '', number: '01' },
    ...commands,
    `${as} -gencrl -out out`,
  );
}
