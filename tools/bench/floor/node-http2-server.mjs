// The twin of grpc-server.mjs on `node:http2`. It answers every call as a put, with the same protobuf code.
import { createServer } from 'node:http2';

import { putRequest, putResponse } from '../../../packages/kv-server/dist/api/etcd/messages.js';
import { tuneHeap } from '../../../packages/kv-server/dist/commands/run/heap.js';

/** The length prefix of a gRPC message. */
const PREFIX_BYTES = 5;
const header = { cluster_id: 2n ** 63n, member_id: 2n ** 62n, revision: 1_000_000, raft_term: 2 };

tuneHeap();
const server = createServer().on('stream', (stream) => {
  const chunks = [];
  // The load ends by closing its connection, which resets the calls in flight.
  stream.on('error', () => undefined);
  stream.on('data', (chunk) => chunks.push(chunk));
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.on('end', () => {
    if (stream.destroyed) return;
    putRequest.decode(Buffer.concat(chunks).subarray(PREFIX_BYTES));
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.end(putResponse.encodeFramed({ header }));
  });
});
server.listen(0, '127.0.0.1', () => process.send({ port: server.address().port }));
process.on('disconnect', () => process.exit());
