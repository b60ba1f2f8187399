import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import type { Address, Methods } from './types.ts';

interface Frame {
  readonly id: number;
  readonly method?: string;
  readonly body: unknown;
}

function send(socket: Socket, frame: Frame): void {
  if (socket.writable) socket.write(`${JSON.stringify(frame)}\n`);
}

function parse(line: string): Frame | undefined {
  try {
    return (JSON.parse(line) as Frame | null) ?? undefined;
  } catch {
    return undefined;
  }
}

function receive(socket: Socket, onFrame: (frame: Frame) => void): void {
  let rest = '';
  socket.setNoDelay(true).setEncoding('utf8');
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const frame = parse(line);
      if (frame) onFrame(frame);
      else socket.destroy();
    }
  });
}

export function serve({ host, port }: Address, methods: Methods, bug?: string): void {
  const server = createServer((socket) => {
    receive(socket, ({ id, method, body }) => {
      const handler = methods[method ?? ''];
      if (handler)
        void Promise.resolve(handler(body as never)).then((reply) => send(socket, { id, body: reply }));
    });
    if (bug === 'pb-connection-reset-fatal') socket.removeAllListeners('error');
  });
  // The previous process may still hold the port just after a restart.
  server.on('error', () => {
    setTimeout(() => {
      if (!server.listening) server.listen(port, host);
    }, 200);
  });
  server.listen(port, host);
}

/** A connection that reopens on demand and never sends a request twice. */
export class Peer {
  readonly #address: Address;
  readonly #bug: string | undefined;
  readonly #pending = new Map<number, (reply: unknown) => void>();
  #socket: Socket | undefined;
  #closedSocket: Socket | undefined;
  #lastId = 0;
  #replies = 0;

  constructor(address: Address, bug?: string) {
    this.#address = address;
    this.#bug = bug;
  }

  /** Resolves to undefined if no reply came, in which case the request may still take effect. */
  call<Reply>(method: string, body: unknown, timeoutMs: number): Promise<Reply | undefined> {
    const reusesIds = this.#bug === 'quorum-request-id-reused';
    let id = reusesIds ? 1 : ++this.#lastId;
    while (this.#pending.has(id)) id++;
    const repliesBefore = this.#replies;
    return new Promise((resolve) => {
      const finish = (reply: unknown): void => {
        clearTimeout(timer);
        this.#pending.delete(id);
        resolve(reply as Reply | undefined);
      };
      const timer = setTimeout(() => {
        finish(undefined);
        // A silent connection is replaced, because TCP backoff would delay recovery after a partition.
        if (this.#replies === repliesBefore && !reusesIds) this.close();
      }, timeoutMs);
      this.#pending.set(id, finish);
      send(this.#closedSocket ?? this.#socket ?? this.#open(), { id, method, body });
    });
  }

  close(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    for (const finish of this.#pending.values()) finish(undefined);
  }

  #open(): Socket {
    const socket = connect(this.#address.port, this.#address.host);
    this.#socket = socket;
    receive(socket, ({ id, body }) => {
      this.#replies++;
      this.#pending.get(id)?.(body);
    });
    socket.on('close', () => {
      if (this.#socket !== socket) return;
      if (this.#bug === 'quorum-closed-connection-kept' && socket.bytesRead > 0) this.#closedSocket = socket;
      this.close();
    });
    return socket;
  }
}
