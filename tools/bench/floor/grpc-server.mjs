// The server's HTTP/2, gRPC and protobuf layers alone: every call gets a constant response, with no store behind it.
import { createServer } from 'node:net';

import { systemClock } from '@seaworthy/core';

import { MemoryGuard } from '../../../packages/kv-server/dist/admission/memory-guard.js';
import * as messages from '../../../packages/kv-server/dist/api/etcd/messages.js';
import { GrpcApi } from '../../../packages/kv-server/dist/api/grpc/grpc-api.js';
import { unaryWithResponder } from '../../../packages/kv-server/dist/api/grpc/method.js';
import { tuneHeap } from '../../../packages/kv-server/dist/commands/run/heap.js';
import { GrpcMeter } from '../../../packages/kv-server/dist/health/grpc-meter.js';

const header = { cluster_id: 2n ** 63n, member_id: 2n ** 62n, revision: 1_000_000, raft_term: 2 };
const [key, value] = [Buffer.alloc(16), Buffer.alloc(256)];
const put = { header };
const range = {
  header,
  kvs: [{ key, value, create_revision: 2, mod_revision: 1_000_000, version: 100 }],
  count: 1,
};
const responses = [{ response_put: put }, { response_range: range }, { response_put: put }];

const constant = (name, request, response, answer) => [
  `/etcdserverpb.KV/${name}`,
  unaryWithResponder(request, response, (_request, _call, responder) => responder.respond(answer)),
];
const fail = (...why) => {
  throw new Error(why.join(': '));
};
const api = new GrpcApi({
  clock: systemClock,
  meter: new GrpcMeter(),
  methods: new Map([
    constant('Put', messages.putRequest, messages.putResponse, put),
    constant('Range', messages.rangeRequest, messages.rangeResponse, range),
    constant('Txn', messages.txnRequest, messages.txnResponse, { header, succeeded: true, responses }),
  ]),
  service: {
    hasRecovered: true,
    limits: { inFlight: 65_536 },
    limitScale: 1,
    rates: null,
    memory: { hold: () => true, release: () => undefined, receive: () => ({ free: () => undefined }) },
    memoryGuard: new MemoryGuard({ clock: systemClock, stateMachine: { heldBytes: 0, appliedBytes: 0 } }),
    togetherUnordered: (read) => read(),
  },
  onViolation: fail,
  onInternal: fail,
});

tuneHeap();
const server = createServer((socket) => api.take(socket));
server.listen(0, '127.0.0.1', () => process.send({ port: server.address().port }));
process.on('disconnect', () => process.exit());
