// A raw connection class for each API, all with the same methods. A connection only counts the bytes that arrive, and
// parses nothing, so that hundreds of connections can read faster than the server writes.
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls } from 'node:tls';

import {
  encodeCommand,
  encodeItems,
  encodeTransaction,
  encodeWatch,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
} from '@seaworthy/client/wire';
import { MIB } from '@seaworthy/test-support';
import {
  bytesField,
  casRequest,
  endOf,
  framed,
  numberField,
  rangeRequest,
} from '@seaworthy/test-support/clients';
import WebSocket from 'ws';

const HOST = '127.0.0.1';
/** Matches the beginning of a refusal in HTTP, in the JSON of the other protocols, or in a watch stream of etcd's API. */
const BUSY = /^HTTP\/1.1 (429|503)|"code":"busy"|etcdserver: too many requests/;
const REFUSAL_BYTES = 512;
const RETRY_MS = 500;
const bytesOf = (text) => Buffer.from(text);
const base64 = (text) => bytesOf(text).toString('base64');
const etcdRevision = (revision) => (revision === undefined ? 0 : revision + 1);

class Connection {
  bytes = 0;
  /** How the server has closed the connection, failed a stream or refused a request, if it has. */
  failure = null;
  /** Whether the connection can have several watches. */
  isMultiplexed = true;
  #socket;
  #retry = null;

  constructor(socket) {
    this.#socket = socket
      .on('error', () => undefined)
      .on('close', () => (this.failure ??= 'the connection was closed'));
  }

  count = (data) => {
    this.bytes += data.length;
    const refusal = BUSY.exec(data.toString('latin1', 0, REFUSAL_BYTES));
    if (refusal === null) return;
    if (this.#retry === null) this.failure ??= `refused: ${refusal[0]}`;
    else this.#retry();
  };

  /** Repeats a request until it is served. A node that is short of memory may refuse a request with a long answer. */
  insist(send) {
    this.#retry = () => setTimeout(send, RETRY_MS);
    send();
  }

  stopReading() {
    this.#socket.pause();
  }

  close() {
    this.#socket.destroy();
  }
}

class Native extends Connection {
  #webSocket;
  #lastId = 0;

  static async open(server) {
    const socket = await openSocket(server, server.port);
    const url = `ws://${HOST}:${server.port}${NATIVE_PATH}`;
    const connection = new Native(socket);
    connection.#webSocket = new WebSocket(url, NATIVE_PROTOCOL, { createConnection: () => socket });
    await once(
      connection.#webSocket.on('error', () => undefined),
      'message',
    );
    connection.#webSocket.on('message', connection.count);
    return connection;
  }

  #send(request) {
    this.#webSocket.send(
      encodeItems(FRAME_REQUESTS, [{ id: ++this.#lastId, bytes: encodeCommand(request) }]),
    );
  }

  watch(prefix, since = 0) {
    const range = { key: bytesOf(prefix), end: bytesOf(endOf(prefix)) };
    const body = encodeWatch({ range, since, waitMs: 30_000, previous: false, only: 'all', stays: true });
    this.#send({ op: 'watch', body });
  }

  get(key) {
    this.#send({ op: 'get', key: bytesOf(key), serializable: false });
  }

  list(prefix) {
    const range = { key: bytesOf(prefix), end: bytesOf(endOf(prefix)) };
    const then = [{ do: 'get', range, limit: 0, revision: 0, reverse: false, want: 'values' }];
    const body = encodeTransaction({ if: [], then, else: [] });
    this.insist(() => this.#send({ op: 'query', body, serializable: false }));
  }

  mismatch(key) {
    this.#send({ op: 'cas', key: bytesOf(key), expected: bytesOf('x'), value: bytesOf('y') });
  }

  stopReading() {
    this.#webSocket.pause();
  }
}

export class Grpc extends Connection {
  #session;
  #watches = null;
  #stallsStreams = false;

  static async open(server) {
    const socket = await openSocket(server, server.port, 'h2');
    const connection = new Grpc(socket);
    const options = {
      createConnection: () => socket,
      settings: { initialWindowSize: MIB },
      maxSessionMemory: 100,
    };
    connection.#session = connectHttp2(`http://${HOST}`, options).on('error', () => undefined);
    await once(connection.#session, 'remoteSettings');
    connection.#session.setLocalWindowSize(16 * MIB);
    return connection;
  }

  stream(method) {
    if (this.#session.destroyed) return null;
    const headers = {
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
    };
    const stream = this.#session.request(headers).on('error', ({ message }) => (this.failure ??= message));
    const onStatus = ({ 'grpc-status': status = '0', 'grpc-message': message }) => {
      if (status !== '0') this.failure ??= `status ${status}: ${message}`;
    };
    stream.on('response', onStatus).on('trailers', onStatus);
    return this.#stallsStreams ? stream : stream.on('data', this.count);
  }

  watch(prefix, since) {
    const request = [
      bytesField(1, bytesOf(prefix)),
      bytesField(2, bytesOf(endOf(prefix))),
      numberField(3, etcdRevision(since)),
    ];
    (this.#watches ??= this.stream('Watch/Watch'))?.write(framed(bytesField(1, Buffer.concat(request))));
  }

  get(key) {
    this.stream('KV/Range')?.end(framed(rangeRequest(bytesOf(key), false)));
  }

  list(prefix) {
    const range = [bytesField(1, bytesOf(prefix)), bytesField(2, bytesOf(endOf(prefix)))];
    this.stream('KV/Range')?.end(framed(...range));
  }

  mismatch(key) {
    this.stream('KV/Txn')?.end(framed(casRequest(bytesOf(key), bytesOf('x'), bytesOf('y'))));
  }

  /**
   * Imitates a program that stops consuming messages from its gRPC library, while the library keeps reading the socket.
   */
  stopReading() {
    this.#stallsStreams = true;
    this.#watches?.pause();
  }

  close() {
    this.#session.destroy();
  }
}

/** A connection to which requests are written as text, one after another. */
class Text extends Connection {
  constructor(socket) {
    super(socket);
    socket.on('data', this.count);
    this.write = (text) => socket.write(text);
  }

  /** Sends a first request, because the server closes a connection that sends no request within a few seconds. */
  kept() {
    this.request('/livez');
    return this;
  }

  request(path, json) {
    const body = json === undefined ? '' : JSON.stringify(json);
    const head = `${json === undefined ? 'GET' : 'POST'} ${path} HTTP/1.1\r\nhost: ${HOST}\r\n`;
    this.write(`${head}content-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  }
}

class Http extends Text {
  isMultiplexed = false;
  static open = async (server) => new Http(await openSocket(server, server.port)).kept();
  watch = (prefix, since) => this.request(`/v1/watch?prefix=${prefix}${since ? `&since=${since}` : ''}`);
  get = (key) => this.request(`/v1/kv/${key}`);
  list = (prefix) => this.insist(() => this.request(`/v1/kv?prefix=${prefix}`));
  mismatch = (key) => this.request(`/v1/kv/${key}/cas`, { expected: 'x', value: 'y' });
}

class Gateway extends Text {
  isMultiplexed = false;
  static open = async (server) => new Gateway(await openSocket(server, server.port)).kept();
  #range = (prefix) => ({ key: base64(prefix), range_end: base64(endOf(prefix)) });
  watch = (prefix, since) =>
    this.request('/v3/watch', {
      create_request: { ...this.#range(prefix), start_revision: etcdRevision(since) },
    });
  get = (key) => this.request('/v3/kv/range', { key: base64(key) });
  list = (prefix) => this.insist(() => this.request('/v3/kv/range', this.#range(prefix)));
  mismatch = (key) =>
    this.request('/v3/kv/txn', {
      compare: [{ key: base64(key), target: 'VALUE', value: base64('x') }],
      success: [{ request_put: { key: base64(key) } }],
      failure: [{ request_range: { key: base64(key) } }],
    });
}

class Lines extends Text {
  static open = async (server) => new Lines(await openSocket(server, server.linesPort));
  #line = (request) => this.write(`${JSON.stringify(request)}\n`);
  watch = (prefix, since) => this.#line({ op: 'watch', prefix, since });
  get = (key) => this.#line({ op: 'get', key });
  list = (prefix) => this.insist(() => this.#line({ op: 'list', prefix }));
  mismatch = (key) => this.#line({ op: 'cas', key, expected: 'x', value: 'y' });
}

export const APIS = { native: Native, grpc: Grpc, gateway: Gateway, http: Http, lines: Lines };

async function openSocket({ tls }, port, protocol = 'http/1.1') {
  const options = { host: HOST, port, noDelay: true };
  const socket = tls ? connectTls({ ...options, ...tls, ALPNProtocols: [protocol] }) : connectTcp(options);
  await once(socket, tls ? 'secureConnect' : 'connect');
  return socket;
}
