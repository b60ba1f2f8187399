import { once } from 'node:events';
import { connect as connectHttp2, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

import type { Address } from '@seaworthy/replica/internal';

/** Sends requests of the line protocol in one piece, and returns the first response to each. */
export async function sendLines(
  address: Address,
  requests: readonly object[],
): Promise<Record<string, unknown>[]> {
  const socket = connect(address);
  socket.write(requests.map((request) => `${JSON.stringify(request)}\n`).join(''));
  const answers: Record<string, unknown>[] = [];
  for await (const line of createInterface({ input: socket }))
    if (answers.push(JSON.parse(line) as Record<string, unknown>) === requests.length) break;
  socket.destroy();
  return answers;
}

/** Makes a unary gRPC call with a framed message, and returns its status. */
export async function grpcStatus(
  url: string,
  path: string,
  message: Uint8Array,
  more: OutgoingHttpHeaders = {},
): Promise<number> {
  const session = connectHttp2(url);
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    ...more,
  });
  const headers: IncomingHttpHeaders = {};
  const note = (more: IncomingHttpHeaders): unknown => Object.assign(headers, more);
  stream.on('response', note).on('trailers', note).resume().end(message);
  await once(stream, 'close');
  session.close();
  return Number(headers['grpc-status']);
}
