import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

/**
 * Sends HTTP requests with JSON bodies, and throws if a request does not succeed. It avoids `fetch`, which would need
 * much more CPU time.
 */
export class HttpClient {
  /** Sent with every request. */
  readonly headers: Record<string, string>;
  readonly #endpoint: string;
  // The agent needs a timeout in order to close an idle connection before the server does.
  readonly #agent = new Agent({ keepAlive: true, timeout: 60_000 });

  constructor(endpoint: string, headers: Readonly<Record<string, string>> = {}) {
    this.#endpoint = endpoint;
    this.headers = { 'content-type': 'application/json', ...headers };
  }

  /** Returns the response as a stream. */
  async open(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const sent = request(`http://${this.#endpoint}${path}`, {
      agent: this.#agent,
      method,
      headers: this.headers,
    });
    sent.on('error', () => undefined).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    if ((response.statusCode ?? 0) >= 300) throw new Error(`${method} ${path}: ${await text(response)}`);
    return response.on('error', () => undefined);
  }

  async call<Answer>(method: string, path: string, body?: object): Promise<Answer> {
    const response = await this.open(method, path, body);
    const answer = await text(response);
    return (response.headers['content-type']?.includes('json') ? JSON.parse(answer) : answer) as Answer;
  }

  get<Answer>(path: string, query?: Record<string, string>): Promise<Answer> {
    return this.call('GET', query ? `${path}?${String(new URLSearchParams(query))}` : path);
  }

  post<Answer>(path: string, body: object = {}): Promise<Answer> {
    return this.call('POST', path, body);
  }

  delete<Answer>(path: string): Promise<Answer> {
    return this.call('DELETE', path);
  }

  /**
   * Reads an endless response line by line. Resolves at the first line, with a function that closes the response.
   * `onError` is called whenever the response ends.
   */
  async follow(
    method: string,
    path: string,
    body: object | undefined,
    onLine: (line: string) => void,
    onError: (error: unknown) => void,
  ): Promise<() => void> {
    const input = await this.open(method, path, body);
    const lines = createInterface({ input }).on('line', onLine).on('error', onError);
    await once(
      lines.on('close', () => onError(new Error('the response ended'))),
      'line',
    );
    return () => void input.destroy();
  }

  close(): void {
    this.#agent.destroy();
  }
}
