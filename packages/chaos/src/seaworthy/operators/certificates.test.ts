import { X509Certificate } from 'node:crypto';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, it } from 'vitest';

import { ADMIN, Certificates, PEER_NAME } from './certificates.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'seaworthy-certificates-'));
});
afterEach(() => rm(folder, { recursive: true }));

it('a renewal replaces the certificates with new ones from the same authority', async () => {
  const certificates = new Certificates(folder);
  const read = async (name: string): Promise<X509Certificate> =>
    new X509Certificate(await readFile(join(folder, 'current', name, 'tls.crt')));
  await certificates.make(['n1', 'n2'], ['--client', ADMIN]);
  const authority = new X509Certificate(await certificates.authority());
  const before = await read('n1');
  await certificates.make(['n1', 'n2']);
  const after = await read('n1');
  expect(after.fingerprint256).not.toBe(before.fingerprint256);
  for (const certificate of [before, after, await read('n2')]) {
    expect(certificate.verify(authority.publicKey)).toBe(true);
    expect(certificate.checkHost(PEER_NAME)).toBe(PEER_NAME);
  }
  // Servers in containers run as another user.
  expect((await stat(join(folder, 'current/n1/tls.key'))).mode & 0o004).toBe(0o004);
  const { cert } = await certificates.ofAdmin();
  expect(new X509Certificate(cert).subject).toBe(`CN=${ADMIN}`);
});
