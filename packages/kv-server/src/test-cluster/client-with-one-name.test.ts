import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, isIP, type Socket } from 'node:net';

import { createClient } from '@seaworthy/client';
import { freePort } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { createAuthority, createCertificate } from '../commands/certs/certificate.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

const NAME = 'store.test';
const [HEALTHY, ALONE, SILENT, REFUSING] = ['127.0.0.1', '127.0.0.2', '127.0.0.3', '127.0.0.4'] as const;

function certificates() {
  const validity = { from: Date.now(), to: Date.now() + 86_400_000 };
  const authority = createAuthority('test', validity);
  const { certificate: cert, key } = createCertificate({ name: 'node', hosts: [NAME] }, validity, authority);
  return { cert, key, ca: authority.certificate };
}

function resolveTo(...addresses: readonly string[]): void {
  const found = addresses.map((address) => ({ address, family: isIP(address) }));
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(
      ((_name: string, _options: unknown, done: (error: null, all: typeof found) => void) =>
        void setImmediate(done, null, found)) as typeof dns.lookup,
    );
  onTestFinished(() => lookup.mockRestore());
}

async function listenSilently(port: number): Promise<void> {
  const open = new Set<Socket>();
  const server = createServer((socket) => open.add(socket.on('error', () => undefined)));
  await once(server.listen(port, SILENT), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of open) socket.destroy();
  });
}

// Only Linux has more than one loopback address.
describe.runIf(process.platform === 'linux')('a client that is given a single host name', () => {
  it.each([
    { first: SILENT, hasTls: false },
    { first: ALONE, hasTls: false },
    { first: SILENT, hasTls: true },
  ])('reaches the healthy node among the addresses of that name (%o)', async ({ first, hasTls }) => {
    const port = await freePort();
    const files = certificates();
    const named = hasTls ? { tls: { read: () => files } } : { allowedHosts: [NAME] };
    const cluster = await ServerCluster.create();
    onTestFinished(() => cluster.close());
    await cluster.setMembers('alone', 'absent');
    await cluster.start('alone', { ...named, listenClients: { host: ALONE, port } });
    await (await cluster.start('healthy', { ...named, listenClients: { host: HEALTHY, port } })).ready();
    await listenSilently(port);
    resolveTo(first, '::1', REFUSING, first === ALONE ? SILENT : ALONE, HEALTHY);

    const trust = hasTls ? { tls: { ca: files.ca } } : {};
    await using client = createClient({ endpoints: `${NAME}:${port}`, timeoutMs: 30_000, ...trust });
    await client.put('greeting', 'hello');
    expect((await client.get('greeting', { consistency: 'serializable' }))?.text).toBe('hello');
    expect(await client.members.list()).toMatchObject({ members: [{ name: 'healthy' }] });
    expect(await client.access.status()).toMatchObject({ enabled: false });
  });
});
