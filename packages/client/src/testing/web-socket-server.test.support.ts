import { createServer, type IncomingMessage, type Server } from 'node:http';
import {
  createServer as createTcpServer,
  type AddressInfo,
  type Server as TcpServer,
  type Socket,
} from 'node:net';
import { WebSocketServer, type RawData } from 'ws';
import type { JsonAnswer, JsonRequest } from '../system/ports.ts';
import { NATIVE_PATH, NATIVE_PROTOCOL } from '../wire/index.ts';
import type { FakeServer } from './fake-server.test.support.ts';

export interface Listening extends AsyncDisposable {
  /** `host:port` */
  readonly endpoint: string;
}

const NOT_FOUND: JsonAnswer = { status: 404, body: { error: 'nothing is here', code: 'not_found' } };

/**
 * Puts a fake server on a real port of the loopback interface. `status` is its status response;
 * `answer` answers all other requests over HTTP.
 */
export async function listen(
  fake: FakeServer,
  status?: () => unknown,
  answer: (request: JsonRequest) => JsonAnswer = () => NOT_FOUND,
): Promise<Listening> {
  const http = createServer((request, response) => {
    void readBody(request).then((body) => {
      const told = request.url === '/v1/status' ? status?.() : undefined;
      const method = request.method as JsonRequest['method'];
      const url = `http://${fake.node}${request.url}`;
      const answered = told === undefined ? answer({ method, url, body }) : { status: 200, body: told };
      response.statusCode = answered.status;
      response.setHeader('content-type', 'application/json');
      response.end(typeof answered.body === 'string' ? answered.body : JSON.stringify(answered.body));
    });
  });
  const sockets = new WebSocketServer({
    server: http,
    path: NATIVE_PATH,
    handleProtocols: (offered) => offered.has(NATIVE_PROTOCOL) && NATIVE_PROTOCOL,
  });
  sockets.on('connection', (socket) => {
    const { message, closed } = fake.accept({
      send: (data) => {
        socket.send(data);
      },
      cut: () => {
        socket.terminate();
      },
    });
    socket.on('error', () => undefined);
    socket.on('message', (data) => {
      message(new Uint8Array(toBuffer(data)));
    });
    socket.on('close', closed);
  });
  return await listening(http, () => {
    for (const socket of sockets.clients) socket.terminate();
    http.closeAllConnections();
  });
}

/** Accepts TCP connections and passes them to `handle`. By default, the server never responds. */
export async function listenTcp(handle: (socket: Socket) => void = () => undefined): Promise<Listening> {
  const open = new Set<Socket>();
  const server = createTcpServer((socket) => {
    open.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => open.delete(socket));
    handle(socket);
  });
  return await listening(server, () => {
    for (const socket of open) socket.destroy();
  });
}

async function listening(server: Server | TcpServer, hangUp: () => void): Promise<Listening> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    endpoint: `127.0.0.1:${port}`,
    [Symbol.asyncDispose]: async () => {
      hangUp();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

async function readBody(request: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
  const text = Buffer.concat(chunks).toString();
  return text === '' ? undefined : (JSON.parse(text) as unknown);
}

function toBuffer(data: RawData): Buffer {
  if (Array.isArray(data)) return Buffer.concat(data);
  return data instanceof ArrayBuffer ? Buffer.from(data) : data;
}
