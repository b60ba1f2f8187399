import { connect } from 'node:http2';

import { METHODS } from './etcd-methods.mjs';

const PREFIX_BYTES = 5;

/** etcd's API over gRPC. Unlike `GrpcConnection`, which is made for load, it sends a token and reads the status. */
export class EtcdClient {
  #endpoint;
  #headers;
  #session;

  constructor(endpoint, token) {
    this.#endpoint = endpoint;
    this.#headers = {
      ':method': 'POST',
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(token && { token }),
    };
  }

  /** Sends one message, reads all responses and returns the last. */
  async call(method, message = {}) {
    const stream = this.stream(method);
    stream.end(message);
    let last;
    for await (const response of stream.responses) last = response;
    return last;
  }

  stream(method) {
    if (!this.#session || this.#session.closed || this.#session.destroyed)
      this.#session = connect(`http://${this.#endpoint}`);
    const { path, request, response } = METHODS.get(method);
    const stream = this.#session.request({ ...this.#headers, ':path': path });
    const headers = {};
    for (const event of ['response', 'trailers']) stream.on(event, (more) => Object.assign(headers, more));
    const responses = readResponses(stream, response, headers);
    return {
      responses,
      next: async () => (await responses.next()).value,
      send: (message) => stream.write(framed(request.encode(message))),
      end: (message) => stream.end(framed(request.encode(message))),
    };
  }

  close() {
    this.#session?.destroy();
  }
}

export function prefixRange(prefix) {
  const end = Buffer.from(prefix);
  end[end.length - 1]++;
  return { key: Buffer.from(prefix), range_end: end };
}

/** etcd's revisions begin at 1, the store's at 0. */
export function etcdRevision(revision) {
  return revision + 1;
}

function framed(message) {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

async function* readResponses(stream, type, headers) {
  let bytes = Buffer.alloc(0);
  for await (const chunk of stream) {
    bytes = Buffer.concat([bytes, chunk]);
    while (bytes.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + bytes.readUInt32BE(1);
      if (bytes.length < end) break;
      yield type.decode(bytes.subarray(PREFIX_BYTES, end));
      bytes = bytes.subarray(end);
    }
  }
  if (headers['grpc-status'] !== '0')
    throw new Error(`gRPC status ${headers['grpc-status']}: ${headers['grpc-message']}`);
}
