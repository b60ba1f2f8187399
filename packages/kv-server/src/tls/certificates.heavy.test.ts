import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, createServer, type TLSSocket } from 'node:tls';

import { VirtualClock } from '@seaworthy/core/testing';
import {
  type CertificateFiles,
  Certificates,
  readCertificates,
  transportTls,
  tryForClients,
  tryForPeers,
} from '@seaworthy/replica/internal';
import { withDeadline } from '@seaworthy/test-support';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { createAuthority, createCertificate, type Issued } from '../commands/certs/certificate.ts';
import { AUTHORITY, CLIENT, hasOpenssl, issue, NODE, revoke } from '../testing/openssl.ts';
import { followCertificates, serverTls } from './client-port.ts';

const DAY_MS = 86_400_000;
const pem = (...chain: readonly Issued[]): string => chain.map(({ certificate }) => certificate).join('');

interface Opened {
  readonly certificates: Certificates;
  readonly clock: VirtualClock;
  readonly warnings: readonly string[];
  /** Replaces some of the initial files, and makes the certificates reload them. */
  readonly change: (files: Partial<CertificateFiles>) => Promise<void>;
}

async function open(use: 'clients' | 'peers', first: CertificateFiles): Promise<Opened> {
  let files = first;
  const clock = new VirtualClock();
  // Use the real time of day, because OpenSSL dates the certificates that it signs by the real clock.
  clock.wallNow = () => Date.now() + clock.monotonicNow();
  const warnings: string[] = [];
  const certificates = await Certificates.open({
    use,
    clock,
    read: () => files,
    testHandshake: use === 'clients' ? tryForClients : (credentials) => tryForPeers(credentials, '127.0.0.1'),
    onWarning: (text) => warnings.push(text),
  });
  const change = (changed: Partial<CertificateFiles>): Promise<void> => {
    files = { ...first, ...changed };
    return certificates.renew();
  };
  return { certificates, clock, warnings, change };
}

/**
 * Starts a server that greets each client. Returns a function that connects to it, and resolves with the greeting (or
 * `refused`) and the socket.
 */
async function serve(
  certificates: Certificates,
  requireCertificate = true,
): Promise<(client: Issued, ...chain: readonly Issued[]) => Promise<[string, TLSSocket]>> {
  const tls = { certificates, requireCertificate };
  const server = createServer(serverTls(tls), (socket) =>
    socket.on('error', () => undefined).write(socket.authorized ? 'known' : 'anonymous'),
  );
  followCertificates(server, tls);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return (client, ...chain) =>
    new Promise((resolve) => {
      const socket = connect({
        port,
        host: '127.0.0.1',
        cert: pem(client, ...chain),
        key: client.key,
        rejectUnauthorized: false,
      });
      onTestFinished(() => void socket.destroy());
      socket.on('data', (data: Buffer) => resolve([data.toString(), socket]));
      socket.on('error', () => undefined).on('close', () => resolve(['refused', socket]));
    });
}

describe.runIf(hasOpenssl)('certificates of a chain made by openssl', () => {
  let root: Issued, middle: Issued, node: Issued, good: Issued, gone: Issued, stranger: Issued;
  let files: CertificateFiles;
  const own = (leaf: Issued): Partial<CertificateFiles> => ({ cert: pem(leaf, middle), key: leaf.key });

  beforeAll(() => {
    root = issue('root', AUTHORITY, null);
    stranger = issue('stranger', AUTHORITY, null);
    middle = issue('middle', AUTHORITY, root, 100);
    node = issue('node', NODE, middle);
    good = issue('good', CLIENT, middle);
    gone = issue('gone', CLIENT, middle);
    files = { cert: pem(node, middle), key: node.key, ca: pem(root), crl: null };
  });

  it('are reloaded every ten seconds, and are replaced once the new key and certificate match', async () => {
    const next = issue('node', NODE, middle);
    let current = files;
    const clock = new VirtualClock();
    const options = {
      use: 'clients',
      clock,
      testHandshake: tryForClients,
      onWarning: () => undefined,
    } as const;
    const certificates = await Certificates.open({ ...options, read: () => current });
    const renewed = new Promise((resolve) => certificates.onRenewal(({ context }) => resolve(context.key)));
    current = { ...files, ...own(next) };
    clock.advance(10_000);
    expect(await renewed).toBe(next.key);
  });

  it('stay in use for clients if the new tls.crt lacks its intermediate authority', async () => {
    const { certificates, change } = await open('clients', files);
    await change({ cert: pem(node) });
    expect(certificates.trouble).toMatch(/old ones stay.*append any intermediate authorities to tls.crt/);
    expect(certificates.current.files.cert).toBe(files.cert);
  });

  it('are renewed for clients even if ca.crt holds only the authority that signs client certificates', async () => {
    const { certificates, change } = await open('clients', { ...files, ca: pem(stranger) });
    const next = issue('node', NODE, middle);
    await change(own(next));
    expect([certificates.trouble, certificates.current.files.key]).toEqual([null, next.key]);
  });

  it.each<[string, () => Partial<CertificateFiles>, RegExp]>([
    ['an empty tls.crt', () => ({ cert: '' }), /tls.crt holds no certificate/],
    ['an empty tls.key', () => ({ key: '' }), /tls.key is empty/],
    [
      'a chain that is cut short',
      () => ({ cert: files.cert.slice(0, -200) }),
      /certificate 2 in tls.crt is damaged/,
    ],
    ['the key of another certificate', () => ({ key: good.key }), /tls.key cannot be used with tls.crt/],
    ['no ca.crt', () => ({ ca: null }), /ca.crt is missing or empty/],
    ['an error page as ca.crt', () => ({ ca: '<html>' }), /ca.crt holds no certificate/],
    ['an error page as ca.crl', () => ({ crl: '<html>' }), /ca.crl holds no list/],
    ['a list that is cut short', () => ({ crl: revoke(middle, gone).slice(0, 150) }), /ca.crl is damaged/],
    ['another authority', () => ({ ca: pem(stranger) }), /no authority in ca.crt has signed tls.crt/],
    ['no intermediate', () => ({ cert: pem(node) }), /append any intermediate authorities to tls.crt/],
    ['an expired certificate', () => own(issue('node', NODE, middle, -1)), /has expired/],
    ["a client's certificate", () => own(good), /lacks the extended key usage/],
    [
      'another address',
      () => own(issue('node', NODE.replace('.1', '.2'), middle)),
      /does not include 127.0.0.1/,
    ],
    ['a list that revokes the node', () => ({ crl: revoke(middle, node) }), /is revoked in ca.crl/],
  ])('stay in use if the new files have %s, and the problem is reported once', async (_, changed, why) => {
    const { certificates, warnings, change } = await open('peers', files);
    await change(changed());
    await certificates.renew();
    expect(certificates.current.files).toBe(files);
    expect(warnings).toEqual([certificates.trouble]);
    expect(certificates.trouble).toMatch(why);
    await change({});
    expect(certificates.trouble).toBeNull();
  });

  it('stay in use for clients if the new certificate has expired, or if the revocation list is emptied', async () => {
    const { certificates, change } = await open('clients', { ...files, crl: revoke(middle, gone) });
    await change(own(issue('node', NODE, middle, -1)));
    expect(certificates.trouble).toMatch(/has expired/);
    await change({ crl: '' });
    expect(certificates.trouble).toMatch(/ca.crl is empty/);
  });

  it('can still be renewed if they were defective at startup', async () => {
    const { certificates, warnings, change } = await open('peers', { ...files, ca: pem(stranger) });
    expect(warnings).toEqual([
      expect.stringMatching(/^connections of peers will fail: no authority in ca.crt/),
    ]);
    const next = issue('node', NODE, middle);
    await change(own(next));
    expect([certificates.current.files.key, certificates.trouble]).toEqual([next.key, warnings[0]]);
    await change({ ca: pem(root) });
    expect(certificates.trouble).toBeNull();
  });

  it('expire when the first certificate in their chain does, ignoring an old authority outside the chain', async () => {
    const { certificates } = await open('peers', {
      ...files,
      ca: pem(issue('old', AUTHORITY, null, 1), root),
    });
    expect(certificates.expiry.what).toBe('O=Test, CN=middle in tls.crt');
    expect(Math.round((certificates.expiry.endsAt - Date.now()) / DAY_MS)).toBe(100);
  });

  it('trust only one intermediate authority if ca.crt contains it instead of the root', async () => {
    const { certificates, warnings } = await open('peers', { ...files, ca: pem(middle) });
    const ask = await serve(certificates);
    const sibling = issue('sibling', AUTHORITY, root);
    const answers = [
      await ask(good),
      await ask(good, middle),
      await ask(issue('other', CLIENT, sibling), sibling, root),
    ];
    expect([warnings, answers.map(([answer]) => answer)]).toEqual([[], ['known', 'known', 'refused']]);
  });

  it.each<[string, () => Partial<CertificateFiles>]>([
    ['of the intermediate', () => ({ crl: revoke(middle, gone) })],
    ['of the intermediate and the root', () => ({ crl: revoke(middle, gone) + revoke(root) })],
    ['of the root and the intermediate', () => ({ crl: revoke(root) + revoke(middle, gone) })],
    ['of an intermediate without its root', () => ({ crl: revoke(middle, gone), ca: pem(middle) })],
  ])('lock out only the revoked client, given a revocation list %s', async (_, changed) => {
    const { certificates, warnings, change } = await open('clients', files);
    const ask = await serve(certificates);
    const [[, kept], [, ended]] = [await ask(good, middle), await ask(gone, middle)];
    const closed = new Promise((resolve) => ended.once('close', resolve));
    await change(changed());
    await closed;
    expect([(await ask(good, middle))[0], (await ask(gone, middle))[0]]).toEqual(['known', 'refused']);
    expect([kept.destroyed, warnings]).toEqual([false, []]);
  });

  it('do not authenticate clients if their intermediate authority is revoked or its revocation list has expired', async () => {
    const second = issue('second', AUTHORITY, root);
    const { certificates, clock } = await open('clients', { ...files, crl: revoke(root, second) });
    const ask = await serve(certificates, false);
    expect((await ask(issue('other', CLIENT, second), second))[0]).toBe('anonymous');
    expect((await ask(good, middle))[0]).toBe('known');
    expect(Math.round((certificates.revocationsEndAt - Date.now()) / DAY_MS)).toBe(30);
    certificates.stop();
    clock.advance(31 * DAY_MS);
    expect((await ask(good, middle))[0]).toBe('anonymous');
  });

  it('end the connections of clients whose authority was removed, and no other connections', async () => {
    const { certificates, change } = await open('clients', { ...files, ca: pem(root, stranger) });
    const ask = await serve(certificates);
    const [[, kept], [greeting, ended]] = [
      await ask(good, middle),
      await ask(issue('other', CLIENT, stranger)),
    ];
    const closed = new Promise((resolve) => ended.once('close', resolve));
    await change({ ca: pem(root) });
    await withDeadline('the connection to be closed', closed);
    expect([greeting, (await ask(good, middle))[0], kept.destroyed]).toEqual(['known', 'known', false]);
  });

  it('refuse a revoked node on both incoming and outgoing connections', async () => {
    const other = issue('other', NODE, middle);
    const ours = await open('peers', { ...files, crl: revoke(middle, other) });
    const theirs = await open('peers', { ...files, ...own(other) });
    const [, socket] = await (await serve(theirs.certificates))(node, middle);
    const shown = socket.getPeerCertificate(true);
    const { admits, client } = transportTls(ours.certificates.current, {});
    expect([admits?.(shown), client.checkServerIdentity?.('127.0.0.1', shown)?.message]).toEqual([
      false,
      expect.stringMatching(/is revoked/),
    ]);
    expect(transportTls(theirs.certificates.current, {}).admits?.(shown)).toBe(true);
  });

  it('warn about a revocation list from an unknown authority', async () => {
    const { warnings } = await open('clients', { ...files, crl: revoke(stranger) });
    expect(warnings).toEqual([expect.stringMatching(/no authority .* has issued a list/)]);
  });

  it('accept a revocation list in DER format from an authority created by `certs`', async () => {
    const validity = { from: Date.now(), to: Date.now() + DAY_MS };
    const authority = createAuthority('ours', validity);
    const [server, client] = [['127.0.0.1'], []].map((hosts) =>
      createCertificate({ name: 'n1', hosts }, validity, authority),
    ) as [Issued, Issued];
    const folder = await mkdtemp(join(tmpdir(), 'seaworthy-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const crl = Buffer.from(revoke(authority, client).replace(/-----.*-----/g, ''), 'base64');
    const written = {
      'tls.crt': server.certificate,
      'tls.key': server.key,
      'ca.crt': authority.certificate,
      'ca.crl': crl,
    };
    for (const [name, content] of Object.entries(written)) await writeFile(join(folder, name), content);
    const ask = await serve((await open('peers', readCertificates(folder))).certificates);
    expect([(await ask(server))[0], (await ask(client))[0]]).toEqual(['known', 'refused']);
    await writeFile(join(folder, 'ca.crt'), '\n');
    expect(readCertificates(folder).ca).toBeNull();
  });
});
