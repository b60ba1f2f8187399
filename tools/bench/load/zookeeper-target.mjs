import { once } from 'node:events';
import { connect } from 'node:net';

// The records follow ZooKeeper's zookeeper.jute. They are encoded here by hand, because the pure JavaScript client for
// Node.js has no `sync`, and makes a system call for each request.
const OP = { create: 1, getData: 4, setData: 5, sync: 9, ping: 11 };
const PING_XID = -2;
const SESSION_MS = 40_000;
const ANY_VERSION = int(-1);
const NO_WATCH = Buffer.of(0);
const ALL_PERMISSIONS = 31;
const OPEN_AND_PERSISTENT = Buffer.concat([
  ...[int(1), int(ALL_PERMISSIONS), sized(Buffer.from('world')), sized(Buffer.from('anyone'))],
  int(0),
]);
/** The offset of the error code in a reply, after the length, the xid and the zxid. */
const ERROR_AT = 16;

/** ZooKeeper as a `LoadTarget` of `@seaworthy/client/bench`, for puts and gets on one connection. */
export function zooKeeperTarget({ port }) {
  return {
    open: async () => {
      const socket = connect({ host: '127.0.0.1', port, noDelay: true });
      // Protocol version, last zxid, timeout, session and password.
      const hello = [int(0), Buffer.alloc(8), int(SESSION_MS), Buffer.alloc(8), sized(Buffer.alloc(16))];
      socket.write(sized(Buffer.concat(hello)));
      await once(socket, 'data');
      return new ZooKeeperConnection(socket);
    },
  };
}

class ZooKeeperConnection {
  #socket;
  #pings;
  #created = new Set();
  #callbacks = new Map();
  #nextXid = 1;
  #unsent = [];
  #partial = Buffer.alloc(0);

  constructor(socket) {
    this.#socket = socket;
    this.#pings = setInterval(() => this.#send(PING_XID, OP.ping, []), SESSION_MS / 4);
    socket.on('data', (chunk) => this.#onData(chunk));
    // An error or an end of the connection ends the load program, which its parent reports.
    socket.on('end', () => socket.destroy(new Error('ZooKeeper closed the connection')));
  }

  start({ kind, key, value }, done) {
    const name = `/${Buffer.from(key).toString().replaceAll('/', '-')}`;
    const path = sized(Buffer.from(name));
    switch (kind) {
      case 'put':
        // A session's requests are executed in order, so the next put need not wait for the creation.
        if (this.#created.has(name)) return this.#call(OP.setData, [path, sized(value), ANY_VERSION], done);
        this.#created.add(name);
        return this.#call(OP.create, [path, sized(value), OPEN_AND_PERSISTENT], done);
      case 'get':
        this.#call(OP.sync, [path], () => undefined);
        return this.#call(OP.getData, [path, NO_WATCH], done);
      case 'get-serializable':
        return this.#call(OP.getData, [path, NO_WATCH], done);
      default:
        throw new RangeError(`ZooKeeper has no ${kind}`);
    }
  }

  async close() {
    clearInterval(this.#pings);
    this.#socket.destroy();
  }

  #call(op, fields, done) {
    this.#callbacks.set(this.#nextXid, done);
    this.#send(this.#nextXid++, op, fields);
  }

  /** Sends all requests of one tick in a single write. */
  #send(xid, op, fields) {
    if (this.#unsent.length === 0)
      process.nextTick(() => this.#socket.write(Buffer.concat(this.#unsent.splice(0))));
    const length = fields.reduce((total, field) => total + field.length, 8);
    this.#unsent.push(int(length), int(xid), int(op), ...fields);
  }

  #onData(chunk) {
    const bytes = this.#partial.length === 0 ? chunk : Buffer.concat([this.#partial, chunk]);
    let at = 0;
    while (at + 4 <= bytes.length && at + 4 + bytes.readInt32BE(at) <= bytes.length) {
      const xid = bytes.readInt32BE(at + 4);
      const code = bytes.readInt32BE(at + ERROR_AT);
      const done = this.#callbacks.get(xid);
      this.#callbacks.delete(xid);
      done?.(code === 0 ? null : new Error(`ZooKeeper's error ${code}`));
      at += 4 + bytes.readInt32BE(at);
    }
    this.#partial = bytes.subarray(at);
  }
}

function int(value) {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function sized(bytes) {
  return Buffer.concat([int(bytes.length), bytes]);
}
