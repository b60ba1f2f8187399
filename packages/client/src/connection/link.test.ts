import { expect, it } from 'vitest';

import type { ConnectSocket } from '../system/ports.ts';
import { World } from '../testing/world.test.support.ts';

it('a link resumes sending as soon as its socket has drained, without waiting for an answer', async () => {
  const world = new World(1);
  const taken: (() => void)[] = [];
  const connectSocket: ConnectSocket = (url, handlers) => {
    const socket = world.network.connectSocket(url, handlers);
    return {
      send: (frame, onSent) => {
        socket.send(frame, () => taken.push(onSent));
      },
      close: () => {
        socket.close();
      },
      destroy: () => {
        socket.destroy();
      },
    };
  };
  const client = world.client({ connectSocket, session: false });
  const server = world.server(1);
  server.onRequest = () => undefined;
  const large = new Uint8Array(1_000_000);
  const writes = Array.from({ length: 9 }, (_, place) => client.put(`large ${place}`, large));
  await world.clock.advance(10);
  writes.push(client.put('small', 'v'));
  await world.clock.advance(10);
  expect(server.calls).toHaveLength(9);
  for (const onSent of taken.splice(0)) onSent();
  await world.clock.advance(10);
  expect(server.calls).toHaveLength(10);
  const ended = Promise.allSettled(writes);
  await client.close();
  await world.until(ended);
});
