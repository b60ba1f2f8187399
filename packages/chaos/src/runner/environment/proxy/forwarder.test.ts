import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

import { freePort } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { Forwarder } from './forwarder.ts';
import { Pipe } from './pipe.ts';

const host = '127.0.0.1';

async function listen(server: Server, port: number): Promise<Server> {
  await once(server.listen(port, host), 'listening');
  return server;
}

/**
 * Starts a forwarder to a target with the given behaviour, and returns a function that reports how a connection through
 * it ends.
 */
async function forward(
  serve: (socket: Socket) => unknown,
  isRelay: boolean,
  carry?: ConstructorParameters<typeof Forwarder>[2],
): Promise<{ forwarder: Forwarder; ending(request?: string): Promise<unknown> }> {
  const server = await listen(
    createServer((socket) => void serve(socket.on('error', () => undefined))),
    0,
  );
  const target = { host, port: (server.address() as AddressInfo).port, isRelay };
  const port = await freePort();
  const forwarder = new Forwarder(() => listen(createServer(), port), target, carry);
  onTestFinished(() => {
    forwarder.close();
    server.close();
  });
  await forwarder.open();
  const ending = (request?: string): Promise<unknown> => {
    const socket = connect(port, host).resume();
    if (request !== undefined) socket.write(request);
    return once(socket, 'end').then(
      () => 'end',
      ({ code }: NodeJS.ErrnoException) => code,
    );
  };
  return { forwarder, ending };
}

it.each([undefined, 'request'])(
  'the forwarder resets a connection that a relay closes without reading (client sends: %s)',
  async (request) => {
    const { ending } = await forward((socket) => socket.destroy(), true);
    expect([await ending(request), await ending(request)]).toEqual(['ECONNRESET', 'ECONNRESET']);
  },
);

it("the forwarder passes on a relay's immediate close as a reset, even over a delayed link", async () => {
  const { ending } = await forward(
    (socket) => socket.destroy(),
    true,
    (client, node, dial) => [new Pipe(client, node), new Pipe(node, client), setImmediate(dial)],
  );
  expect(await ending()).toBe('ECONNRESET');
});

it.each<[string, (socket: Socket) => unknown, boolean, string?]>([
  ['at once, if it is no relay', (socket) => socket.end(), false],
  ['after a greeting', (socket) => socket.end('busy'), true],
  ['after it has read a request', (socket) => socket.once('data', () => socket.destroy()), true, 'request'],
])("the forwarder passes on the target's orderly close (%s)", async (_, serve, isRelay, request) => {
  const { ending } = await forward(serve, isRelay);
  expect(await ending(request)).toBe('end');
});

it('the forwarder refuses connections while the node behind a relay is stopped', async () => {
  let isUp = false;
  const { forwarder, ending } = await forward(
    (socket) => (isUp ? socket.end('hello') : socket.destroy()),
    true,
  );
  await forwarder.follow('stopped');
  await forwarder.follow();
  expect(await ending()).toBe('ECONNREFUSED');
  isUp = true;
  await forwarder.follow('restarted');
  expect(await ending()).toBe('end');
});
