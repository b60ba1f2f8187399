import { constants } from 'node:os';

import { expect, it, onTestFinished, vi } from 'vitest';

import { startAlone } from '../testing/server-cluster.ts';
import { remoteOf } from '../util/remote-address.ts';

const ALL = { host: '::', port: 0 };

/** The internal binding that `node:net` uses to bind its sockets. */
interface TcpBinding {
  readonly TCP: { readonly prototype: { bind6(): number } };
}

it('a server told to listen on [::] listens on IPv4 if the kernel has no IPv6', async () => {
  const { TCP } = (process as unknown as { binding(name: string): TcpBinding }).binding('tcp_wrap');
  const bind6 = vi.spyOn(TCP.prototype, 'bind6').mockReturnValue(-constants.errno.EAFNOSUPPORT);
  onTestFinished(() => bind6.mockRestore());
  const server = await startAlone({ listenClients: ALL, listenPeers: ALL, insecure: true });
  onTestFinished(server.end);
  expect([server.clientAddress.host, server.peerAddress.host]).toEqual(['0.0.0.0', '0.0.0.0']);
  expect((await fetch(`${server.clientUrl}/livez`)).status).toBe(200);
});

it.each([
  ['::ffff:10.0.0.1', '10.0.0.1:5'],
  ['10.0.0.1', '10.0.0.1:5'],
  ['fd00::1', '[fd00::1]:5'],
])('the server logs a client at %s as %s', (remoteAddress, logged) => {
  expect(remoteOf({ remoteAddress, remotePort: 5 })).toBe(logged);
});
