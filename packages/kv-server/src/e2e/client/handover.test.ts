import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';

import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { putRequest } from '../../api/etcd/messages.ts';
import { ServerCluster } from '../../testing/server-cluster.ts';

let cluster: ServerCluster;

beforeEach(async () => {
  cluster = await ServerCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

/** Sends a put that requires a leader. Resolves with gRPC's status message, which is empty on success. */
function put(session: ClientHttp2Session): Promise<string> {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.KV/Put',
    'content-type': 'application/grpc',
    hasleader: 'true',
  });
  stream.end(putRequest.encodeFramed({ key: Buffer.from('a') }));
  return new Promise((resolve) => {
    let message = 'no status';
    const read = (headers: Readonly<Record<string, unknown>>): void => {
      if (typeof headers['grpc-message'] === 'string') message = headers['grpc-message'];
    };
    stream.on('response', read).on('trailers', read).resume();
    stream.on('error', (error: Error) => (message = error.message)).on('close', () => resolve(message));
  });
}

it('no write fails when the leader stops, even for clients that cannot retry', async () => {
  const servers = await cluster.startThree({ heartbeatMs: 100, electionTimeoutMs: 2000 });
  const leader = await cluster.leader();
  await using native = await connect({ endpoints: leader.clientUrl, session: false, timeoutMs: 60_000 });
  const sessions = servers.map(({ clientUrl }) => connectHttp2(clientUrl));
  const failures: string[] = [];
  let [writes, isOver] = [0, false];
  const repeat = async (write: () => Promise<string>, isOpen = (): boolean => true): Promise<void> => {
    while (!isOver && isOpen()) {
      const failure = await write();
      if (failure === '') writes++;
      else failures.push(failure);
    }
  };
  const writers = Array.from({ length: 4 }).flatMap(() => [
    ...sessions.map((session) =>
      repeat(
        () => put(session),
        () => !session.closed,
      ),
    ),
    repeat(() => native.put('b', '').then(() => '', String)),
  ]);
  await until('writes before the stop', () => writes > 100);
  await leader.stop();
  const before = writes;
  await until('writes after the stop', () => writes > before + 100);
  isOver = true;
  await Promise.all(writers);
  for (const session of sessions) session.close();
  expect(failures).toEqual([]);
});
