import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { Agent, request, type RequestOptions } from 'node:https';
import { request as requestPlain, type IncomingMessage } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';

import type { Address, CertificateFiles } from '@seaworthy/replica/internal';
import { freePort, freePorts, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { createAuthority, createCertificate, type Issued } from '../commands/certs/certificate.ts';
import type { KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';
import { AUTHORITY, CLIENT, hasOpenssl, issue, revoke } from '../testing/openssl.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

const CLI = fileURLToPath(new URL('../../../client/bin/seaworthy.js', import.meta.url));
const DAY_MS = 86_400_000;
const validity = { from: Date.now(), to: Date.now() + DAY_MS };
const authority = createAuthority('test', validity);
const filesOf = ({ certificate, key }: Issued): CertificateFiles => ({
  cert: certificate,
  key,
  ca: authority.certificate,
});
const forServer = (name: string): CertificateFiles =>
  filesOf(createCertificate({ name, hosts: ['localhost', '127.0.0.1'] }, validity, authority));
const forClient = (name: string): CertificateFiles =>
  filesOf(createCertificate({ name, hosts: [] }, validity, authority));

describe('a server with TLS', () => {
  let cluster: ServerCluster;
  let directory: string;

  beforeEach(async () => {
    cluster = await ServerCluster.create();
    ({ directory } = cluster);
  });

  afterEach(async () => {
    await cluster.close();
  });

  function put(url: string, options: RequestOptions = {}): Promise<number | string> {
    return new Promise((resolve) => {
      const send = url.startsWith('https:') ? request : requestPlain;
      const headers = { 'content-type': 'application/octet-stream' };
      const sent = send(`${url}/v1/kv/a`, {
        ca: authority.certificate,
        method: 'PUT',
        headers,
        agent: false,
        ...options,
      });
      sent.on('response', (response) => {
        response.resume();
        resolve(response.statusCode ?? 0);
      });
      sent.on('error', (error) => resolve((error as NodeJS.ErrnoException).code ?? error.message));
      sent.end('1');
    });
  }

  it('serves HTTPS and the line protocol over TLS, and refuses clients without TLS', async () => {
    const port = await freePort();
    const tls = { read: () => forServer('n1') };
    const server = await cluster.start('n1', { tls, listenLines: { host: '127.0.0.1', port } });
    await server.ready();
    expect(server.clientUrl).toMatch(/^https:/);
    expect(await put(server.clientUrl)).toBe(200);
    expect(await put(server.clientUrl.replace('https', 'http'))).toBe('ECONNRESET');
    const socket = connect({ port, host: '127.0.0.1', ca: authority.certificate });
    socket.write('{"op":"get","key":"a"}\n');
    const [line] = (await socket.take(1).toArray()) as [Buffer];
    expect(JSON.parse(line.toString())).toMatchObject({ value: '1' });
  });

  it('refuses clients without a certificate if it is configured to', async () => {
    const tls = { read: () => forServer('n1'), requireCertificate: true };
    const server = await cluster.start('n1', { tls });
    await server.ready();
    expect(await put(server.clientUrl)).not.toBe(200);
    const { cert, key } = forClient('alice');
    expect(await put(server.clientUrl, { cert, key })).toBe(200);
  });

  it.skipIf(!hasOpenssl)(
    'refuses to resume the TLS session of a client whose authority is revoked',
    async () => {
      const root = issue('root', AUTHORITY, null);
      const intermediate = issue('intermediate', AUTHORITY, root);
      const { certificate, key } = issue('alice', CLIENT, intermediate);
      const files = { ...forServer('n1'), ca: root.certificate, crl: revoke(root, intermediate) };
      const server = await cluster.start('n1', { tls: { read: () => files } });
      await server.ready();
      const post = async (path: string, body: object, options: RequestOptions): Promise<unknown> => {
        const headers = { 'content-type': 'application/json' };
        const sent = request(server.clientUrl + path, { method: 'POST', headers, ...options });
        const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
        return response.resume().statusCode;
      };
      const trust = { ca: authority.certificate };
      // A new cluster refuses to create users, with status 503, until it has raised its feature level.
      await until('alice to be added', () => post('/v1/users', { name: 'alice', roles: ['root'] }, trust), {
        accept: (status) => status !== 503,
      });
      expect(await post('/v1/access', { enabled: true }, trust)).toBe(200);
      const client = { agent: new Agent(), cert: certificate + intermediate.certificate, key };
      expect([await put(server.clientUrl, client), await put(server.clientUrl, client)]).toEqual([401, 401]);
    },
  );

  it('verifies the certificate of every connection, even if the client asks to resume its TLS session', async () => {
    const server = await cluster.start('n1', { tls: { read: () => forServer('n1') } });
    const { cert, key } = forClient('alice');
    const options = { agent: new Agent(), ca: authority.certificate, cert, key };
    const isResumed = async (): Promise<boolean> => {
      const [response] = (await once(request(`${server.clientUrl}/livez`, options).end(), 'response')) as [
        IncomingMessage,
      ];
      const isReused = (response.socket as TLSSocket).isSessionReused();
      await once(response.resume(), 'end');
      return isReused;
    };
    expect([await isResumed(), await isResumed()]).toEqual([false, false]);
  });

  it('cuts off a peer whose authority was removed', async () => {
    const other = createAuthority('other', validity);
    const both = authority.certificate + other.certificate;
    let own = { ...forServer('n1'), ca: both };
    const theirs = {
      ...filesOf(createCertificate({ name: 'n2', hosts: ['127.0.0.1'] }, validity, other)),
      ca: both,
    };
    await cluster.setMembers('n1', 'n2');
    const servers = await Promise.all([
      cluster.start('n1', { peerTls: { read: () => own }, electionTimeoutMs: 1_000 }),
      cluster.start('n2', { peerTls: { read: () => theirs }, electionTimeoutMs: 1_000 }),
    ]);
    await Promise.all(servers.map((server) => server.ready()));
    own = { ...own, ca: authority.certificate };
    await until('the loss of the leader', () => servers.every((server) => server.status()?.leader === null));
  });

  it('warns that clients need no certificate while TLS is optional', async () => {
    const messages: string[] = [];
    const tls = { read: () => forServer('n1'), requireCertificate: true, isOptional: true };
    await cluster.start('n1', { tls, onWarning: ({ message }) => messages.push(message) });
    expect(messages).toEqual([expect.stringContaining('--tls-optional')]);
  });

  it('advertises an https URL, and warns if it was configured to advertise http', async () => {
    const codes: string[] = [];
    const tls = { read: () => forServer('n1') };
    const advertiseClients = 'http://db.example.com:7400';
    const server = await cluster.start('n1', {
      tls,
      advertiseClients,
      onWarning: ({ code }) => codes.push(code),
    });
    expect([server.clientUrl, codes]).toEqual(['https://db.example.com:7400', ['advertised_url']]);
  });

  it('gets no unencrypted connection from a client that uses TLS, whatever URLs the members advertise', async () => {
    let plain = 0;
    const spy = createServer((socket) => void (plain++, socket.destroy()));
    await once(spy.listen(0, '127.0.0.1'), 'listening');
    const advertiseClients = `http://127.0.0.1:${(spy.address() as AddressInfo).port}`;
    const [port, ...peers] = (await freePorts(3)) as [number, number, number];
    const members = new Map(peers.map((it, at) => [`n${at + 1}`, { host: '127.0.0.1', port: it }]));
    const tls = { read: () => forServer('n1'), isOptional: true };
    const boot = (id: string, clients: number): Promise<KvServer> =>
      cluster.start(id, {
        members,
        tls,
        advertiseClients,
        listenPeers: members.get(id) as Address,
        listenClients: { host: '127.0.0.1', port: clients },
      });
    for (const server of await Promise.all([boot('n1', port), boot('n2', 0)])) await server.ready();
    await writeFile(join(directory, 'ca.crt'), authority.certificate);
    for (const command of ['status', 'doctor']) {
      const flags = [CLI, '--tls-dir', directory, '--endpoints', `127.0.0.1:${port}`, command];
      const output = await new Promise((resolve) =>
        execFile(process.execPath, flags, (_, out) => resolve(out)),
      );
      expect([command, output, plain]).toEqual([command, expect.stringContaining('n2'), 0]);
    }
    spy.close();
  });

  it('uses only the configured cipher suites', async () => {
    const tls = { read: () => ({ ...forServer('n1'), ciphers: 'TLS_AES_256_GCM_SHA384' }) };
    const server = await cluster.start('n1', { tls });
    await server.ready();
    expect(await put(server.clientUrl)).toBe(200);
    expect(await put(server.clientUrl, { ciphers: 'TLS_AES_128_GCM_SHA256' })).not.toBe(200);
  });

  it('lets a cluster change to TLS node by node', async () => {
    const ports = await freePorts(3);
    const members = new Map(ports.map((port, at) => [`n${at + 1}`, { host: '127.0.0.1', port }]));
    const read = (): CertificateFiles => forServer('node');
    const boot = (id: string, more: Partial<KvServerOptions>): Promise<KvServer> =>
      cluster.start(id, { members, listenPeers: members.get(id) as { host: string; port: number }, ...more });
    const servers = new Map(
      await Promise.all([...members.keys()].map(async (id) => [id, await boot(id, {})] as const)),
    );
    for (const isOptional of [true, false])
      for (const id of members.keys()) {
        await servers.get(id)?.stop();
        const server = await boot(id, { tls: { read, isOptional }, peerTls: { read, isOptional } });
        servers.set(id, server);
        // Once the node is ready, it has a leader, which shows that it can talk to the other nodes.
        await server.ready();
        if (isOptional) expect([200, 503, 504]).toContain(await put(server.clientUrl));
      }
  });
});
