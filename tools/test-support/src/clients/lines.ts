import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

/** A line from the server. A broken connection is turned into a line with an `error`. */
interface Line {
  readonly error?: unknown;
  readonly changes?: unknown;
}

/** A client of the line protocol. It connects on demand, because the server closes idle connections. */
export class LineClient {
  readonly #port: number;
  readonly #login: object | undefined;
  #connection: Connection | undefined;

  /** `login` holds the fields of the `login` request. If it is given, each connection begins with that request. */
  constructor(port: number, login?: object) {
    this.#port = port;
    this.#login = login;
  }

  /** Sends a request, even while other requests are in flight, and throws if the response is an error. */
  async call<Answer>(op: string, fields?: object): Promise<Answer> {
    if (!this.#connection?.socket.writable) {
      this.#connection = new Connection(this.#port);
      if (this.#login !== undefined) await this.call('login', this.#login);
    }
    return checked(op, await this.#connection.ask({ op, ...fields }));
  }

  /** The next line of any watch. Throws if the watch has failed or the connection has ended. */
  async next<Changes>(): Promise<Changes> {
    return checked('watch', (await this.#connection?.next()) ?? { error: 'there is no connection' });
  }

  close(): void {
    // Reset the connection, because a client that merely closes its own side would still receive the changes of its
    // watches.
    if (this.#connection?.socket.writable) this.#connection.socket.resetAndDestroy();
  }
}

class Connection {
  readonly socket: Socket;
  /** Responses come in the order of their requests. */
  readonly #waiting: ((line: Line) => void)[] = [];
  /** The lines that are not responses to a request. They are kept until {@link next} returns them. */
  readonly #unread: Line[] = [];
  #reader: ((line: Line) => void) | undefined;

  constructor(port: number) {
    let error = 'the connection was closed';
    this.socket = connect({ host: '127.0.0.1', port, noDelay: true })
      .on('error', ({ message }) => (error = message))
      .on('close', () => {
        for (const resolve of this.#waiting.splice(0)) resolve({ error });
        this.#toReader({ error });
      });
    createInterface({ input: this.socket })
      .on('error', () => undefined)
      .on('line', (text) => {
        const line = JSON.parse(text) as Line;
        const resolve = line.changes === undefined ? this.#waiting.shift() : undefined;
        if (resolve === undefined) this.#toReader(line);
        else resolve(line);
      });
  }

  ask(request: object): Promise<Line> {
    if (!this.socket.writable) return Promise.resolve({ error: 'the connection was closed' });
    this.socket.write(`${JSON.stringify(request)}\n`);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  next(): Line | Promise<Line> {
    return this.#unread.shift() ?? new Promise((resolve) => (this.#reader = resolve));
  }

  #toReader(line: Line): void {
    if (this.#reader === undefined) this.#unread.push(line);
    else this.#reader(line);
    this.#reader = undefined;
  }
}

function checked<Answer>(op: string, line: Line): Answer {
  if (line.error !== undefined) throw new Error(`${op}: ${JSON.stringify(line)}`);
  return line as Answer;
}
