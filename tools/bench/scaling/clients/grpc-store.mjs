import { etcdRevision, prefixRange, storeRevision } from './etcd.mjs';

const bytes = (text) => Buffer.from(text);

/**
 * The calls that fill a store and prepare a row, through etcd's API. They have the names and results of the native
 * client's methods, so that the same code prepares Seaworthy and etcd.
 */
export class GrpcStore {
  #etcd;

  constructor(etcd) {
    this.#etcd = etcd;
  }

  get(key) {
    return this.#call('Range', { key: bytes(key) });
  }

  async count({ prefix }) {
    return (await this.#etcd.call('Range', { ...prefixRange(prefix), count_only: true })).count;
  }

  async put(key, value, { ttlMs, lease } = {}) {
    if (ttlMs !== undefined) lease = await this.grant(ttlMs);
    return await this.#call('Put', { key: bytes(key), value: bytes(value), lease });
  }

  putMany(entries) {
    const success = entries.map(([key, value]) => ({
      request_put: { key: bytes(key), value: bytes(value) },
    }));
    return this.#call('Txn', { success });
  }

  deleteMany(keys) {
    return this.#call('Txn', {
      success: [...keys].map((key) => ({ request_delete_range: { key: bytes(key) } })),
    });
  }

  async grant(ttlMs) {
    return (await this.#etcd.call('LeaseGrant', { TTL: ttlMs / 1000 })).ID;
  }

  compact(revision) {
    return this.#call('Compact', { revision: etcdRevision(revision), physical: true });
  }

  async #call(method, message) {
    return { revision: storeRevision((await this.#etcd.call(method, message)).header.revision) };
  }
}
