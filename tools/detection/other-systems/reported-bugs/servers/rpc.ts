import { connect, createServer, type Socket } from 'node:net';

import { fail, info, type Address, type Answer, type Handlers, type Operation } from './protocol.ts';

interface Message {
  readonly id: number;
  readonly method?: string;
  readonly body: unknown;
}

function send(socket: Socket, message: Message): void {
  if (socket.writable) socket.write(`${JSON.stringify(message)}\n`);
}

function receive(socket: Socket, handle: (message: Message) => unknown): void {
  let rest = '';
  socket.setNoDelay().setEncoding('utf8');
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      let message: Message;
      try {
        message = JSON.parse(line) as Message;
      } catch {
        socket.destroy();
        return;
      }
      handle(message);
    }
  });
}

/** A handler that throws ends the process, as a failed assertion should. */
export function serve({ host, port }: Address, handlers: Handlers): void {
  const server = createServer((socket) => {
    receive(socket, async ({ id, method = '', body }) => {
      send(socket, { id, body: await handlers[method]?.(body as never) });
    });
  });
  server.on('error', (error) => {
    // After an immediate restart the port may still be taken.
    process.stderr.write(`${error.message}\n`);
    if (!server.listening) setTimeout(() => server.listen(port, host), 200);
  });
  server.listen(port, host);
}

/** A persistent connection that is reopened on demand. It never sends a request twice. */
export class Peer {
  private readonly address: Address;
  private readonly timeoutMs: number;
  private readonly pending = new Map<number, (body?: unknown) => void>();
  private socket: Socket | undefined;
  private connected: Promise<boolean> | undefined;
  private lastId = 0;

  constructor(address: Address, timeoutMs = 1000) {
    this.address = address;
    this.timeoutMs = timeoutMs;
  }

  connect(): Promise<boolean> {
    return (this.connected ??= new Promise((resolve) => {
      const socket = connect(this.address.port, this.address.host);
      const timer = setTimeout(() => socket.destroy(), this.timeoutMs);
      this.socket = socket;
      receive(socket, ({ id, method, body }) => {
        // A request arrives here only if TCP connected the socket to itself.
        if (method === undefined) this.pending.get(id)?.(body);
        else socket.destroy();
      });
      socket.on('connect', () => {
        clearTimeout(timer);
        resolve(true);
      });
      socket.on('close', () => {
        clearTimeout(timer);
        this.connected = undefined;
        for (const finish of this.pending.values()) finish();
        resolve(false);
      });
    }));
  }

  /** Resolves with undefined if no answer arrives. */
  async call<Reply>(method: string, body: unknown): Promise<Reply | undefined> {
    if (!(await this.connect())) return undefined;
    const socket = this.socket!;
    const { bytesRead } = socket;
    const id = ++this.lastId;
    return await new Promise((resolve) => {
      const finish = (reply?: unknown): void => {
        clearTimeout(timer);
        this.pending.delete(id);
        resolve(reply as Reply | undefined);
      };
      const timer = setTimeout(() => {
        // TCP's backoff would keep a silent connection unusable long after a partition.
        if (socket.bytesRead === bytesRead) socket.destroy();
        finish();
      }, this.timeoutMs);
      this.pending.set(id, finish);
      send(socket, { id, method, body });
    });
  }

  async forward(method: string, operation: Operation): Promise<Answer> {
    if (!(await this.connect())) return fail('cannot connect to the peer');
    return (await this.call<Answer>(method, operation)) ?? info('no answer from the peer');
  }

  close(): void {
    this.socket?.destroy();
  }
}
