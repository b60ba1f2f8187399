import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';

import { freePort, until } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';

import { ScanScheduler } from '../../admission/scan-scheduler.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { fetchWhenAvailable } from '../../testing/fetch-when-available.ts';
import { startAlone } from '../../testing/server-cluster.ts';
import { rangeRequest } from '../etcd/messages.ts';

let server: Awaited<ReturnType<typeof startAlone>>;
let linesPort: number;

beforeAll(async () => {
  linesPort = await freePort();
  server = await startAlone({ listenLines: { host: '127.0.0.1', port: linesPort } });
  await fetchWhenAvailable(`${server.clientUrl}/v1/leases`);
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => server.end());

/** Sends a range request, and returns the function that makes the client abandon it. */
type Send = () => () => void;

function overTcp(port: number, text: string): () => void {
  const socket = connect(port, '127.0.0.1');
  socket.write(text);
  return () => socket.resetAndDestroy();
}

function overHttp(line: string, body = ''): () => void {
  const head = `${line} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n`;
  return overTcp(Number(new URL(server.clientUrl).port), `${head}${body}`);
}

const overGrpc: Send = () => {
  const session = connectHttp2(server.clientUrl);
  const headers = {
    ':method': 'POST',
    ':path': '/etcdserverpb.KV/Range',
    'content-type': 'application/grpc',
  };
  const stream = session.request(headers).on('error', () => undefined);
  stream.end(rangeRequest.encodeFramed({ key: Buffer.from('a'), range_end: Buffer.from('b') }));
  return () => {
    stream.destroy();
    session.close();
  };
};

it.each<[string, Send]>([
  ['gRPC', overGrpc],
  ["etcd's gateway", () => overHttp('POST /v3/kv/range', '{"key":"YQ==","range_end":"Yg=="}')],
  ['HTTP', () => overHttp('GET /v1/kv?prefix=a')],
  ['the line protocol', () => overTcp(linesPort, '{"op":"list","prefix":"a"}\n')],
])('the server does not run a queued range request whose client has given up (%s)', async (_, send) => {
  const queued = vi.spyOn(ScanScheduler.prototype, 'take').mockImplementation(() => undefined);
  const execute = vi.spyOn(server.service, 'execute');
  const query = vi.spyOn(KvStateMachine.prototype, 'query');
  const giveUp = send();
  const [, run] = await until('the range to be queued', () => queued.mock.calls[0]);
  const isCancelled = (): boolean => execute.mock.calls[0]?.[2].isCancelled?.() === true;
  expect(isCancelled()).toBe(false);
  giveUp();
  await until('the server to notice', isCancelled);
  run(true);
  expect(query).not.toHaveBeenCalled();
});
