import { connect, createServer, type Socket } from 'node:net';

import { fail, unknown } from './types.ts';
import type { Address, Methods, Operation, Outcome, Settings } from './types.ts';

const FORWARD_TIMEOUT_MS = 5000;

interface Message {
  readonly id: number;
  readonly method?: string;
  readonly body: unknown;
}

function send(socket: Socket, message: Message): void {
  if (socket.writable) socket.write(`${JSON.stringify(message)}\n`);
}

function receive(socket: Socket, handle: (message: Message) => void): void {
  let rest = '';
  socket.setNoDelay(true).setEncoding('utf8');
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) handle(JSON.parse(line) as Message);
  });
}

/** Answers requests, each of which is one line of JSON. A method that throws ends the process. */
export function serve(address: Address, methods: Methods): void {
  createServer((socket) =>
    receive(socket, ({ id, method = '', body }) => {
      void Promise.resolve(methods[method]?.(body as never)).then((reply) =>
        send(socket, { id, body: reply }),
      );
    }),
  ).listen(address.port, address.host);
}

/** A connection that is opened on demand. It never sends a request twice. */
export class Link {
  private readonly address: Address;
  private readonly waiting = new Map<number, (reply: unknown) => void>();
  private socket: Socket | undefined;
  private lastId = 0;
  /** When the last reply arrived, on the monotonic clock. */
  heardAt = -Infinity;

  constructor(address: Address) {
    this.address = address;
  }

  /** Resolves with whether a first connection could be made. */
  open(): Promise<boolean> {
    return new Promise((resolve) => {
      this.connection()
        .once('connect', () => resolve(true))
        .once('close', () => resolve(false));
    });
  }

  /** Resolves with `undefined` if there is no reply, in which case the request may still have arrived. */
  call<Reply>(method: string, body: unknown, timeoutMs: number): Promise<Reply | undefined> {
    const id = ++this.lastId;
    const sentAt = performance.now();
    return new Promise((resolve) => {
      const finish = (reply: unknown): void => {
        clearTimeout(timer);
        this.waiting.delete(id);
        resolve(reply as Reply | undefined);
      };
      // A silent connection is replaced, because TCP can take long to resume after a partition.
      const timer = setTimeout(() => (this.heardAt < sentAt ? this.close() : finish(undefined)), timeoutMs);
      this.waiting.set(id, finish);
      send(this.connection(), { id, method, body });
    });
  }

  close(): void {
    this.socket?.destroy();
    this.socket = undefined;
    for (const finish of [...this.waiting.values()]) finish(undefined);
  }

  private connection(): Socket {
    if (this.socket) return this.socket;
    const socket = connect(this.address.port, this.address.host);
    receive(socket, ({ id, body }) => {
      this.heardAt = performance.now();
      this.waiting.get(id)?.(body);
    });
    socket.on('close', () => this.socket === socket && this.close());
    return (this.socket = socket);
  }
}

/** Returns a link to each of the other nodes, by its position. */
export function linksOf({ self, addresses }: Settings): Map<number, Link> {
  return new Map(addresses.flatMap((address, node) => (node === self ? [] : [[node, new Link(address)]])));
}

/** Passes an operation to the method `execute` of the leader, which does not pass it on again. */
export async function forward(
  leader: Link | undefined,
  operation: Operation,
  noReply = unknown,
): Promise<Outcome> {
  if (!leader) return fail('no leader is known');
  return (await leader.call<Outcome>('execute', operation, FORWARD_TIMEOUT_MS)) ?? noReply('no reply');
}
