import {
  casRequest,
  hasField,
  keepAliveRequest,
  leaseRequest,
  numberIn,
  pageRequest,
  putRequest,
  rangeRequest,
  transactionRequest,
} from '@seaworthy/test-support/clients';

import { GrpcConnection } from './grpc-connection.mjs';

const PUT = '/etcdserverpb.KV/Put';
const RANGE = '/etcdserverpb.KV/Range';
const TXN = '/etcdserverpb.KV/Txn';
const GRANT = '/etcdserverpb.Lease/LeaseGrant';
const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';
const LEASE_SECONDS = 600;
const LEASE_ID_FIELD = 2;
const PAGE_KEYS = 1000;
/**
 * The protobuf field number of `succeeded` in the response to a transaction, and of `kvs` in the response to a read.
 */
const OUTCOME_FIELD = 2;

/** etcd as a `LoadTarget` of `@seaworthy/client/bench`. It does not support the append operation. */
export function etcdTarget({ host, port }) {
  return { open: async () => new EtcdConnection(await GrpcConnection.open(host, port)) };
}

class EtcdConnection {
  #connection;
  /** Renews the lease of this connection. Answers come in the order of the requests. */
  #renew = null;
  #renewals = [];

  constructor(connection) {
    this.#connection = connection;
  }

  start({ kind, key, value }, done) {
    switch (kind) {
      case 'put':
        return this.#connection.call(PUT, putRequest(key, value), done);
      case 'cas':
        return this.#connection.call(
          TXN,
          casRequest(key, value, value),
          expecting('the value differs', done),
        );
      case 'get':
      case 'get-serializable': {
        const request = rangeRequest(key, kind === 'get-serializable');
        return this.#connection.call(RANGE, request, expecting('there is no such key', done));
      }
      case 'range':
        return this.#connection.call(
          RANGE,
          pageRequest(key, PAGE_KEYS),
          expecting('there are no keys', done),
        );
      case 'txn':
        return this.#connection.call(
          TXN,
          transactionRequest(key, value, value, Buffer.concat([key, Buffer.from('+')])),
          expecting('the value differs', done),
        );
      case 'renew':
        this.#renewals.push(done);
        if (this.#renew === null) return this.#begin();
        return this.#renew();
      default:
        throw new RangeError(`etcd has no ${kind}`);
    }
  }

  /** Obtains a lease, and opens the stream on which it is renewed. */
  #begin() {
    let early = 0;
    this.#renew = () => early++;
    this.#connection.call(GRANT, leaseRequest(LEASE_SECONDS), (error, answer) => {
      if (error !== null) return this.#renewals.splice(0).forEach((done) => done(error));
      const request = keepAliveRequest(numberIn(answer, LEASE_ID_FIELD));
      const send = this.#connection.stream(KEEP_ALIVE, (failure) => {
        if (failure === null) this.#renewals.shift()(null);
        else this.#renewals.splice(0).forEach((done) => done(failure));
      });
      this.#renew = () => send(request);
      for (let left = early + 1; left > 0; left--) send(request);
    });
  }

  async close() {
    this.#connection.close();
  }
}

function expecting(otherwise, done) {
  return (error, answer) => {
    if (error !== null) done(error);
    else done(hasField(answer, OUTCOME_FIELD) ? null : new Error(otherwise));
  };
}
