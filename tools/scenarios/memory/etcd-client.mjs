import { setTimeout as pause } from 'node:timers/promises';

import { MIB } from '@seaworthy/test-support';
import {
  fieldsIn,
  GrpcClient,
  numberField,
  numberIn,
  putAllRequest,
  putRequest,
  textField,
} from '@seaworthy/test-support/clients';

const UNAVAILABLE = 14;
const RETRY_PAUSE_MS = 50;
const TIMEOUT_MS = 600_000;

/** A client of etcd's API that reads large answers quickly, and sends a write again while the server is busy. */
export class EtcdClient {
  /** How often a write was sent again. */
  retries = 0;
  #grpc;

  constructor(endpoint) {
    this.#grpc = new GrpcClient(endpoint, { windowBytes: 16 * MIB, idleMs: TIMEOUT_MS });
  }

  put(key, value) {
    return this.#write('etcdserverpb.KV/Put', putRequest(Buffer.from(key), value));
  }

  /** Writes pairs of key and value in one transaction. */
  putAll(pairs) {
    return this.#write('etcdserverpb.KV/Txn', putAllRequest(pairs));
  }

  /** By default, all keys. */
  async range({ end = '\0', limit = 0 } = {}) {
    const request = [textField(1, '\0'), textField(2, end), numberField(3, limit)];
    const answer = await this.#grpc.call('etcdserverpb.KV/Range', ...request);
    return { entries: fieldsIn(answer, 2), count: Number(numberIn(answer, 4) ?? 0) };
  }

  close() {
    this.#grpc.close();
  }

  async #write(method, request) {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      try {
        return await this.#grpc.call(method, request);
      } catch (error) {
        const isBusy = error.code === UNAVAILABLE || error.message.includes('too many requests');
        if (!isBusy || performance.now() > deadline) throw error;
        this.retries++;
        await pause(RETRY_PAUSE_MS);
      }
    }
  }
}
