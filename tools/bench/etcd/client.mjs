import { connect } from 'node:http2';
import { setTimeout as pause } from 'node:timers/promises';

import { MIB } from '@seaworthy/test-support';

import { bytesField, fieldsIn, numberField, numberIn, putRequest } from './protobuf.mjs';

const PREFIX_BYTES = 5;
const WINDOW_BYTES = 16 * MIB;
const UNAVAILABLE = 14;
const RETRY_PAUSE_MS = 50;
const TIMEOUT_MS = 600_000;

const textField = (field, text) => bytesField(field, Buffer.from(text));
const wholeIn = (message, field) => Number(numberIn(message, field) ?? 0);

/** etcd's API with promises. It is slower than `GrpcConnection`, but takes messages of any size and says why a call failed. */
export class EtcdClient {
  /** How often a write was sent again because the server was busy. */
  retries = 0;
  #endpoint;
  #session = null;
  #isClosed = false;

  constructor(endpoint) {
    this.#endpoint = endpoint;
  }

  put(key, value) {
    return this.#write('KV/Put', putRequest(Buffer.from(key), value));
  }

  /** Writes pairs of key and value in one transaction. */
  putAll(pairs) {
    const puts = pairs.map(([key, value]) =>
      bytesField(2, bytesField(2, putRequest(Buffer.from(key), value))),
    );
    return this.#write('KV/Txn', Buffer.concat(puts));
  }

  deleteRange(key, end) {
    return this.#write('KV/DeleteRange', textField(1, key), textField(2, end));
  }

  /** By default, all keys. */
  async range({ key = '\0', end = '\0', limit = 0, revision = 0, serializable = false } = {}) {
    const answer = await this.#call(
      'KV/Range',
      textField(1, key),
      textField(2, end),
      numberField(3, limit),
      numberField(4, revision),
      numberField(7, Number(serializable)),
    );
    return {
      revision: wholeIn(fieldsIn(answer, 1)[0], 3),
      entries: fieldsIn(answer, 2).map((entry) => ({
        key: fieldsIn(entry, 1)[0].toString(),
        value: fieldsIn(entry, 5)[0],
      })),
      count: wholeIn(answer, 4),
    };
  }

  async revision({ serializable } = {}) {
    return (await this.range({ end: '', serializable })).revision;
  }

  /** Resolves when the history before `revision` is removed, which Seaworthy may have done by itself. */
  async compact(revision) {
    await this.#write('KV/Compact', numberField(1, revision), numberField(2, 1)).catch((error) => {
      if (!error.message.includes('has been compacted')) throw error;
    });
  }

  defragment() {
    return this.#call('Maintenance/Defragment');
  }

  async databaseBytes() {
    return wholeIn(await this.#call('Maintenance/Status'), 3);
  }

  addLearner(peerUrl) {
    return this.#write('Cluster/MemberAdd', textField(1, peerUrl), numberField(2, 1));
  }

  close() {
    this.#isClosed = true;
    this.#session?.destroy();
  }

  async #write(method, ...fields) {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      try {
        return await this.#call(method, ...fields);
      } catch (error) {
        const isBusy = error.code === UNAVAILABLE || error.message.includes('too many requests');
        if (!isBusy || performance.now() > deadline) throw error;
        this.retries++;
        await pause(RETRY_PAUSE_MS);
      }
    }
  }

  #call(method, ...fields) {
    return new Promise((resolve, reject) => {
      const stream = this.#connected().request({
        ':method': 'POST',
        ':path': `/etcdserverpb.${method}`,
        'content-type': 'application/grpc',
        te: 'trailers',
      });
      const chunks = [];
      let last = {};
      for (const event of ['response', 'trailers']) stream.on(event, (headers) => (last = headers));
      stream.setTimeout(TIMEOUT_MS, () => stream.destroy(new Error(`${method}: timed out`)));
      stream.on('data', (chunk) => chunks.push(chunk));
      stream.on('error', reject);
      stream.on('close', () => {
        const code = Number(last['grpc-status']);
        if (code === 0) return resolve(Buffer.concat(chunks.splice(0)).subarray(PREFIX_BYTES));
        const reason = decodeURIComponent(last['grpc-message'] ?? 'the stream was closed');
        reject(Object.assign(new Error(`${method}: ${reason}`), { code }));
      });
      const message = Buffer.concat([Buffer.alloc(PREFIX_BYTES), ...fields]);
      message.writeUInt32BE(message.length - PREFIX_BYTES, 1);
      stream.end(message);
    });
  }

  #connected() {
    if (this.#isClosed) throw new Error('the client is closed');
    if (this.#session !== null && !this.#session.closed && !this.#session.destroyed) return this.#session;
    const options = { maxSessionMemory: 1024, settings: { initialWindowSize: WINDOW_BYTES } };
    const session = connect(`http://${this.#endpoint}`, options, () => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
    });
    // Its open calls report the error.
    session.on('error', () => undefined);
    return (this.#session = session);
  }
}
