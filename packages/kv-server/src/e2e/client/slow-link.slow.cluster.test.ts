import { once } from 'node:events';
import { connect as dial, createServer, type AddressInfo, type Socket } from 'node:net';

import { createClient, type ClientOptions } from '@seaworthy/client';
import { NATIVE_PROTOCOL, PARTS_PROTOCOL } from '@seaworthy/client/wire';
import { describe, it, type TestContext } from 'vitest';
import { WebSocket } from 'ws';

import { startTestCluster } from '../../test-cluster/index.ts';

const BYTES_PER_MS = 125;
const DELAY_MS = 150;
const SEGMENT_BYTES = 4096;
/** A value that takes 8 s to transfer, which is more than the default timeout. */
const LONG = 'x'.repeat(1e6);

/** Relays bytes at 1 Mbit/s. Like a router with a large buffer, it accepts them from the sender at once. */
function throttle(from: Socket, to: Socket): void {
  const segments: Buffer[] = [];
  let freeAt = 0;
  from.on('error', () => undefined).on('close', () => to.destroy());
  from.on('data', (data: Buffer) => {
    for (let at = 0; at < data.length; at += SEGMENT_BYTES) {
      const segment = data.subarray(at, at + SEGMENT_BYTES);
      segments.push(segment);
      freeAt = Math.max(freeAt, performance.now()) + segment.length / BYTES_PER_MS;
      setTimeout(() => to.write(segments.shift() as Buffer), freeAt + DELAY_MS - performance.now());
    }
  });
}

/** A socket that reports only whole messages, as in a browser. */
const pageSocket: ClientOptions['connectSocket'] = (url, handlers) => {
  const socket = new WebSocket(url, [NATIVE_PROTOCOL, PARTS_PROTOCOL]);
  socket.on('message', (data: Buffer) => handlers.onMessage(new Uint8Array(data)));
  socket.on('error', (error) => handlers.onClose(error));
  const close = (): void => socket.terminate();
  return { send: (frame, onSent) => socket.send(frame, () => onSent()), close, destroy: close };
};

describe.concurrent.for([
  ['Node.js', undefined],
  ['a page', pageSocket],
] as const)(
  'a client with default options in %s, on a link with 1 Mbit/s and 300 ms of latency',
  ([, connectSocket]) => {
    async function start({ onTestFinished }: TestContext) {
      const cluster = await startTestCluster({ client: { timeoutMs: 60_000 } });
      const { hostname, port } = new URL(cluster.client.endpoints[0] as string);
      const proxy = createServer({ noDelay: true }, (near) => {
        const far = dial({ host: hostname, port: Number(port), noDelay: true });
        throttle(near, far);
        throttle(far, near);
      });
      await once(proxy.listen(0, '127.0.0.1'), 'listening');
      const far = createClient(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, {
        connectSocket,
        discover: false,
      });
      onTestFinished(async () => {
        await far.close();
        proxy.close();
        await cluster[Symbol.asyncDispose]();
      });
      await far.ready({ timeoutMs: 60_000 });
      return { near: cluster.client, far };
    }

    it.for(['get', 'put'])('keeps a lock during a long %s', async (call, context) => {
      const { near, far } = await start(context);
      await near.put('get', LONG);
      const lock = await far.lock('lock', { ttlMs: 7000 });
      if (call === 'put') await far.put('put', LONG);
      const item = await (call === 'put' ? near : far).get(call);
      context.expect([item?.text === LONG, lock.signal.aborted]).toEqual([true, false]);
    });

    it('keeps a mirror up to date through a large change', async (context) => {
      const { near, far } = await start(context);
      const mirror = await far.mirror();
      await mirror.waitFor((await near.put('long', LONG)).revision);
      context.expect(mirror.get('long')?.text === LONG).toBe(true);
    });
  },
);
