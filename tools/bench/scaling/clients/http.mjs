import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { URLSearchParams } from 'node:url';

/** HTTP requests that throw unless they succeed. `fetch` would take most of a round for itself. */
export class HttpClient {
  #endpoint;
  #options;

  constructor(endpoint, token) {
    this.#endpoint = endpoint;
    this.#options = {
      // Only with a timeout does the agent drop an idle connection before the server does.
      agent: new Agent({ keepAlive: true, timeout: 60_000 }),
      headers: { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
    };
  }

  /** Returns the response as a stream. */
  async open(method, path, body) {
    const sent = request(`http://${this.#endpoint}${path}`, { ...this.#options, method });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${await text(response)}`);
    return response;
  }

  async call(method, path, body) {
    const response = await this.open(method, path, body);
    const answer = await text(response);
    return response.headers['content-type']?.includes('json') ? JSON.parse(answer) : answer;
  }

  get(path, query) {
    return this.call('GET', query ? `${path}?${new URLSearchParams(query)}` : path);
  }

  post(path, body = {}) {
    return this.call('POST', path, body);
  }

  delete(path) {
    return this.call('DELETE', path);
  }

  close() {
    this.#options.agent.destroy();
  }
}
