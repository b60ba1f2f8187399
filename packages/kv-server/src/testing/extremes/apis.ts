import { once } from 'node:events';
import { connect as connectHttp2, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';

import {
  decodeItems,
  decodeReply,
  encodeItems,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
  type Reply,
} from '@seaworthy/client/wire';
import { withDeadline } from '@seaworthy/test-support';
import { WebSocket } from 'ws';

const JSON_BODY = { 'content-type': 'application/json' };

/** Sends bytes to each API of one server. Closing the generator of an answer closes its connection or stream. */
export class Apis {
  readonly #url: string;
  readonly #linesPort: number;
  readonly #socket: WebSocket;
  readonly #http2: ClientHttp2Session;

  private constructor(url: string, linesPort: number, socket: WebSocket) {
    this.#url = url;
    this.#linesPort = linesPort;
    this.#socket = socket;
    this.#http2 = connectHttp2(url);
  }

  static async open(url: string, linesPort: number): Promise<Apis> {
    const socket = new WebSocket(url.replace('http', 'ws') + NATIVE_PATH, NATIVE_PROTOCOL);
    await withDeadline('the welcome of the native API', once(socket, 'message'));
    return new Apis(url, linesPort, socket);
  }

  close(): void {
    this.#socket.terminate();
    this.#http2.destroy();
  }

  async native(bytes: Uint8Array): Promise<Reply> {
    this.#socket.send(encodeItems(FRAME_REQUESTS, [{ id: 1, bytes }]));
    const [frame] = (await withDeadline('a reply of the native API', once(this.#socket, 'message'))) as [
      Buffer,
    ];
    return decodeReply(decodeItems(frame)[0]?.bytes as Uint8Array);
  }

  /** The lines of the answer to a GET, or to a POST of `body`. */
  async *http(path: string, body?: string): AsyncGenerator<string, void, undefined> {
    const response = await fetch(
      this.#url + path,
      body === undefined ? {} : { method: 'POST', headers: JSON_BODY, body },
    );
    yield* linesOf(Readable.fromWeb(response.body as never));
  }

  async *line(text: string): AsyncGenerator<string, void, undefined> {
    const socket = connectTcp(this.#linesPort, '127.0.0.1');
    socket.write(`${text}\n`);
    yield* linesOf(socket);
  }

  /** The messages of the answer, and then its status. */
  async *grpc(method: string, message: Buffer): AsyncGenerator<Buffer | number, void, undefined> {
    const call = this.#http2.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
    });
    let status = NaN;
    const hear = (headers: IncomingHttpHeaders): void => void (status = Number(headers['grpc-status']));
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    call
      .on('response', hear)
      .on('trailers', hear)
      .write(Buffer.concat([prefix, message]));
    if (!method.startsWith('Watch')) call.end();
    let rest = Buffer.alloc(0);
    for await (const piece of call) {
      rest = Buffer.concat([rest, piece as Buffer]);
      while (rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1)) {
        const end = 5 + rest.readUInt32BE(1);
        yield rest.subarray(5, end);
        rest = rest.subarray(end);
      }
    }
    yield status;
  }
}

async function* linesOf(input: Readable): AsyncGenerator<string, void, undefined> {
  try {
    yield* createInterface({ input, crlfDelay: Infinity });
  } finally {
    input.destroy();
  }
}

export async function first<Item>(items: AsyncIterable<Item>): Promise<Item> {
  for await (const item of items) return item;
  throw new Error('there was no answer');
}

/** Encodes a message of etcd's API in the JSON format that its gateway accepts. */
export function gatewayJson(draft: object): string {
  return JSON.stringify(draft, function (this: Record<string, unknown>, name, value: unknown) {
    const original = this[name];
    if (Buffer.isBuffer(original)) return original.toString('base64');
    return typeof value === 'bigint' ? String(value) : value;
  });
}
