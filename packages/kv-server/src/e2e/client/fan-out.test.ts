import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';

import { createClient } from '@seaworthy/client';
import { freePort, until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { fakeMemory } from '../../testing/fake-memory.ts';
import { startAlone } from '../../testing/server-cluster.ts';
import { testClock } from '../../testing/test-clock.ts';
import { watchRequest } from '../../api/etcd/messages.ts';

const VALUE = 'v'.repeat(1_048_576);
const KEY = Buffer.from('key');

type Count = (data: { readonly length: number }) => void;
type Ports = { readonly clients: number; readonly lines: number };

function send(port: number, text: string, count: Count): void {
  const socket = connect(port, '127.0.0.1')
    .on('data', count)
    .on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  socket.write(text);
}

function post(path: string, json: object): string {
  const body = JSON.stringify(json);
  return `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
}

const WATCHES: Record<string, (ports: Ports, count: Count) => void | Promise<void>> = {
  native: ({ clients }, count) => {
    const kv = createClient({ endpoints: `127.0.0.1:${clients}` });
    onTestFinished(() => kv.close());
    const read = async (): Promise<void> => {
      for await (const _ of kv.watch({ key: 'key' })) count(VALUE);
    };
    read().catch(() => undefined);
  },
  gRPC: async ({ clients }, count) => {
    const session = connectHttp2(`http://127.0.0.1:${clients}`).on('error', () => undefined);
    onTestFinished(() => session.destroy());
    await once(session, 'connect');
    const headers = {
      ':method': 'POST',
      ':path': '/etcdserverpb.Watch/Watch',
      'content-type': 'application/grpc',
    };
    const stream = session
      .request(headers)
      .on('data', count)
      .on('error', () => undefined);
    stream.write(watchRequest.encodeFramed({ create_request: { key: KEY } }));
  },
  gateway: ({ clients }, count) =>
    send(clients, post('/v3/watch', { create_request: { key: KEY.toString('base64') } }), count),
  events: ({ clients }, count) =>
    send(clients, 'GET /v1/watch?key=key HTTP/1.1\r\nhost: localhost\r\n\r\n', count),
  lines: ({ lines }, count) => send(lines, '{"op":"watch","key":"key"}\n', count),
};

it.each(Object.entries(WATCHES))(
  'a long watch event waits until the output budget has capacity (%s)',
  async (_, watch) => {
    const lines = await freePort();
    const server = await startAlone({
      headroom: fakeMemory(testClock(), { resident: 380, used: 300 }).headroom,
      listenLines: { host: '127.0.0.1', port: lines },
    });
    onTestFinished(() => server.end());
    const { output } = server.service.memoryGuard;
    const clients = Number(new URL(server.clientUrl).port);
    const kv = createClient({ endpoints: `127.0.0.1:${clients}` });
    onTestFinished(() => kv.close());
    let received = 0;
    await watch({ clients, lines }, ({ length }) => (received += length));
    await until('the watch to begin', () => server.service.watching === 1);

    output.add(2 ** 33);
    // The largest value exceeds the largest fair share of a connection.
    await kv.put('key', VALUE);
    await until('the event to wait', () =>
      [...output.accounts].some((account) => account.nextBytes !== undefined),
    );
    await kv.put('small', 'passes');
    expect(received).toBeLessThan(1_000);

    output.add(-(2 ** 33));
    await until('the event to arrive', () => received >= VALUE.length);
    await until('the budget to be empty', () => output.bytes === 0);
  },
);
