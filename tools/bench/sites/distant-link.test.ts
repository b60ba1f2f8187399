import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

import { distantLink } from './distant-link.mjs';

const ROUND_TRIP_MS = 30;

it('a distant link needs one round trip to connect and one for each answer', async () => {
  const echo = createServer((socket) => socket.pipe(socket));
  await once(echo.listen(0, '127.0.0.1'), 'listening');
  const link = await distantLink((echo.address() as AddressInfo).port, () => ROUND_TRIP_MS);
  onTestFinished(link.close);
  const socket = connect(link.port, '127.0.0.1');

  for (const roundTrips of [2, 1]) {
    const began = performance.now();
    socket.write('x');
    expect(String(await once(socket, 'data'))).toBe('x');
    expect(performance.now() - began).toBeGreaterThanOrEqual(roundTrips * ROUND_TRIP_MS);
  }

  socket.destroy();
  // A server closes only when its last connection has ended.
  await once(echo.close(), 'close');
});
