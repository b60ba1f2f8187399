// gRPC on Node's HTTP/2, because the memory of a gRPC library would be measured as that of the client's process.
import { EventEmitter, once } from 'node:events';
import { connect, type ClientHttp2Stream, type IncomingHttpHeaders } from 'node:http2';

import { bytesField, fieldsIn, numberField, numberIn } from '../../../bench/etcd/protobuf.mjs';
import { endOf, type Connect } from './client.ts';

const PREFIX_BYTES = 5;
/** Fields of a watch response. */
const [WATCH_ID, CREATED, EVENTS] = [2, 3, 11];

const textField = (field: number, text: string): Buffer => bytesField(field, Buffer.from(text));
const firstIn = (message: Buffer, field: number): Buffer =>
  (fieldsIn(message, field) as Buffer[])[0] as Buffer;

export const connectGrpc: Connect = async ({ port }, { user, password }) => {
  const session = connect(`http://127.0.0.1:${port}`).on('error', () => undefined);
  const metadata: { token?: string } = {};
  const open = (method: string): MessageStream =>
    new MessageStream(
      session.request({
        ':method': 'POST',
        ':path': `/${method}`,
        'content-type': 'application/grpc',
        ...metadata,
      }),
    );
  const call = (method: string, ...fields: Buffer[]): Promise<Buffer> => open(method).ask(...fields);
  const put = (key: string, value: string, ...more: Buffer[]) =>
    call('etcdserverpb.KV/Put', textField(1, key), textField(2, value), ...more);
  metadata.token = firstIn(
    await call('etcdserverpb.Auth/Authenticate', textField(1, user), textField(2, password)),
    2,
  ).toString();

  // As with etcd's clients, all watches share a stream, and so do all renewals.
  const [watches, renewals] = [open('etcdserverpb.Watch/Watch'), open('etcdserverpb.Lease/LeaseKeepAlive')];
  const watchers = new Map<bigint | undefined, () => void>();
  let lastWatch = 0n;
  watches.on('message', (response: Buffer) => {
    if (numberIn(response, CREATED) !== undefined) watches.emit('created');
    if (fieldsIn(response, EVENTS).length > 0) watchers.get(numberIn(response, WATCH_ID))?.();
  });

  return {
    get: (key) => call('etcdserverpb.KV/Range', textField(1, key)),
    put,
    list: (prefix) => call('etcdserverpb.KV/Range', textField(1, prefix), textField(2, endOf(prefix))),
    async watch(key, onChange) {
      const id = ++lastWatch;
      watchers.set(id, onChange);
      watches.send(bytesField(1, Buffer.concat([textField(1, key), numberField(7, id)])));
      await once(watches, 'created');
      return () => {
        watchers.delete(id);
        watches.send(bytesField(2, numberField(1, id)));
      };
    },
    async grant(ttlSeconds) {
      const id = numberIn(await call('etcdserverpb.Lease/LeaseGrant', numberField(1, ttlSeconds)), 2);
      return {
        put: (key, value) => put(key, value, numberField(3, id)),
        renew() {
          renewals.send(numberField(1, id));
          return once(renewals, 'message');
        },
        revoke: () => call('etcdserverpb.Lease/LeaseRevoke', numberField(1, id)),
        async lock(name) {
          const key = firstIn(await call('v3lockpb.Lock/Lock', textField(1, name), numberField(2, id)), 2);
          return () => call('v3lockpb.Lock/Unlock', bytesField(1, key));
        },
      };
    },
    close: () => session.destroy(),
  };
};

/** One call. It emits each `message`, and an `error` if it ends with one. */
class MessageStream extends EventEmitter {
  readonly #stream: ClientHttp2Stream;
  #rest = Buffer.alloc(0);

  constructor(stream: ClientHttp2Stream) {
    super();
    this.#stream = stream;
    const onStatus = ({
      'grpc-status': status = '0',
      'grpc-message': message,
    }: IncomingHttpHeaders): void => {
      if (status !== '0') this.emit('error', new Error(`gRPC status ${String(status)}: ${String(message)}`));
    };
    this.on('error', () => undefined);
    stream
      .on('response', onStatus)
      .on('trailers', onStatus)
      .on('error', (error) => this.emit('error', error))
      .on('data', (piece: Buffer) => this.#read(piece));
  }

  send(...fields: Buffer[]): void {
    const message = Buffer.concat([Buffer.alloc(PREFIX_BYTES), ...fields]);
    message.writeUInt32BE(message.length - PREFIX_BYTES, 1);
    this.#stream.write(message);
  }

  /** Sends the only request, and returns the response. */
  async ask(...fields: Buffer[]): Promise<Buffer> {
    this.send(...fields);
    this.#stream.end();
    return ((await once(this, 'message')) as [Buffer])[0];
  }

  #read(piece: Buffer): void {
    let bytes = Buffer.concat([this.#rest, piece]);
    while (bytes.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + bytes.readUInt32BE(1);
      if (end > bytes.length) break;
      this.emit('message', bytes.subarray(PREFIX_BYTES, end));
      bytes = bytes.subarray(end);
    }
    this.#rest = Buffer.alloc(bytes.length, bytes);
  }
}
