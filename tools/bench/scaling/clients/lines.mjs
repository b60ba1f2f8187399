import { connect } from 'node:net';
import { createInterface } from 'node:readline';

/** The line protocol, one request at a time. It connects on demand, as the server closes idle connections. */
export class LineClient {
  #port;
  #token;
  #socket;
  #lines;

  constructor(port, token) {
    this.#port = port;
    this.#token = token;
  }

  async call(op, fields) {
    if (!this.#socket?.writable) await this.#connect();
    this.#socket.write(`${JSON.stringify({ op, ...fields })}\n`);
    return await this.next();
  }

  async next() {
    const { done, value } = await this.#lines.next();
    if (done) throw new Error('the connection was closed');
    const answer = JSON.parse(value);
    if ('error' in answer) throw new Error(value);
    return answer;
  }

  close() {
    this.#socket?.destroy();
  }

  async #connect() {
    this.#socket = connect({ host: '127.0.0.1', port: this.#port, noDelay: true });
    this.#lines = createInterface({ input: this.#socket })[Symbol.asyncIterator]();
    if (this.#token) await this.call('login', { token: this.#token });
  }
}
