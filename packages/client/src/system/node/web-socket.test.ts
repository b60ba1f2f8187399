import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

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
