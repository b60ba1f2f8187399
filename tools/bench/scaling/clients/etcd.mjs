import { endOf, GrpcClient } from '@seaworthy/test-support/clients';

import { METHODS } from './etcd-methods.mjs';

/** All methods of etcd's API, with messages as objects. The server's own codecs encode them. */
export class EtcdClient {
  #grpc;

  constructor(endpoint, token) {
    this.#grpc = new GrpcClient(endpoint);
    this.#grpc.token = token;
  }

  /** Sends one message, reads all responses and returns the last. */
  async call(method, message = {}) {
    const { path, request, response } = METHODS.get(method);
    return response.decode(await this.#grpc.call(path, request.encode(message)));
  }

  stream(method) {
    const { path, request, response } = METHODS.get(method);
    const stream = this.#grpc.stream(path);
    const responses = decoded(stream, response);
    return {
      responses,
      next: async () => (await responses.next()).value,
      send: (message) => stream.send(request.encode(message)),
      end: (message) => stream.end(request.encode(message)),
    };
  }

  close() {
    this.#grpc.close();
  }
}

export function prefixRange(prefix) {
  return { key: Buffer.from(prefix), range_end: Buffer.from(endOf(prefix)) };
}

/** Converts a revision of the store to etcd's numbering. etcd's revisions begin at 1, and the store's begin at 0. */
export function etcdRevision(revision) {
  return revision + 1;
}

export function storeRevision(revision) {
  return revision - 1;
}

async function* decoded(stream, type) {
  for await (const message of stream) yield type.decode(message);
}
