import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

import { createClient } from '../../connect.ts';
import { FakeServer } from '../../testing/fake-server.test.support.ts';
import { ModelStore } from '../../testing/model-store.test.support.ts';
import { listen, listenTcp } from '../../testing/web-socket-server.test.support.ts';
import { webSockets } from './web-socket.ts';

it.each([
  [403, '--allowed-hosts'],
  [404, 'forward WebSocket upgrades'],
])('a handshake that is refused with %i fails with advice on %s', async (status, advice) => {
  const server = createServer((_, response) => response.writeHead(status).end()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const connect = webSockets({ schedule: () => () => undefined }, { tls: {}, headers: {} });
  const failure = await new Promise<Error>((onClose) => {
    connect(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`, {
      onMessage: () => undefined,
      onClose,
    });
  });
  expect(failure.message).toContain(advice);
});

it('a client fails at once if all endpoints refuse it, but not if only one does', async () => {
  await using refusing = await listenTcp((socket) =>
    socket.once('data', () => socket.end('HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n')),
  );
  await using refused = createClient({ endpoints: refusing.endpoint, timeoutMs: 600_000 });
  await expect(refused.ready()).rejects.toThrow('--allowed-hosts');
  await expect(refused.get('k')).rejects.toThrow('--allowed-hosts');
  await expect(refused.put('k', 'v')).rejects.toMatchObject({ code: 'invalid_request', outcome: 'none' });

  await using serving = await listen(new FakeServer('n1', new ModelStore(), 'n1'));
  await using served = createClient({ endpoints: [refusing.endpoint, serving.endpoint] });
  await served.put('k', 'v');
});
