import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

import type { End, Login } from './client.ts';

export function basic({ user, password }: Login): string {
  return `Basic ${btoa(`${user}:${password}`)}`;
}

/** The HTTP requests of one client, which throw unless they succeed. */
export class HttpConnection {
  authorization: string | undefined;
  readonly #port: number;
  // Only with a timeout does the agent drop an idle connection before the server does.
  readonly #agent = new Agent({ keepAlive: true, timeout: 60_000 });

  constructor(port: number, authorization?: string) {
    this.#port = port;
    this.authorization = authorization;
  }

  async call<Answer>(method: string, path: string, body?: object): Promise<Answer> {
    const response = await this.#open(method, path, body);
    const answer = await text(response);
    return (response.headers['content-type']?.includes('json') ? JSON.parse(answer) : answer) as Answer;
  }

  /** Reads an endless response line by line, and resolves at the first. */
  async follow(
    method: string,
    path: string,
    body: object | undefined,
    onLine: (line: string) => void,
  ): Promise<End> {
    const input = await this.#open(method, path, body);
    const lines = createInterface({ input }).on('line', onLine);
    await once(
      lines.on('error', () => undefined),
      'line',
    );
    return () => input.destroy();
  }

  close(): void {
    this.#agent.destroy();
  }

  async #open(method: string, path: string, body: object | undefined): Promise<IncomingMessage> {
    const { authorization } = this;
    const headers = {
      'content-type': 'application/json',
      'seaworthy-pass-on': 'true',
      ...(authorization && { authorization }),
    };
    const sent = request({ host: '127.0.0.1', port: this.#port, agent: this.#agent, method, path, headers });
    sent.on('error', () => undefined).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    if ((response.statusCode ?? 0) >= 300) throw new Error(`${method} ${path}: ${await text(response)}`);
    return response.on('error', () => undefined);
  }
}
