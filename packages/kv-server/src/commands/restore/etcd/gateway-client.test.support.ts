import { until } from '@seaworthy/test-support';

export type Json = Record<string, unknown>;

export interface WatchResult {
  readonly events: readonly Json[];
  /** Set if the watch was cancelled. */
  readonly compactRevision: string | undefined;
}

export function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

export const ALL_KEYS = { key: base64('\0'), range_end: base64('\0') };

/** A client of etcd's JSON gateway, which works with both etcd and a Seaworthy server. */
export class GatewayClient {
  readonly #url: string;
  #headers: Record<string, string> = {};

  constructor(url: string) {
    this.#url = url;
  }

  async logIn(name: string, password: string): Promise<this> {
    const { token } = await this.call('auth/authenticate', { name, password });
    this.#headers = { authorization: String(token) };
    return this;
  }

  /** Makes a call. If the server answers with an error, rejects with that error's message. */
  async call(path: string, body: object = {}): Promise<Json> {
    const response = await until(`an answer other than 503 to ${path}`, async () => {
      const attempt = await this.#post(path, body);
      return attempt.status === 503 ? await attempt.body?.cancel().then(() => null) : attempt;
    });
    const answer = (await response.json()) as Json;
    if (!response.ok) throw new Error(String(answer['message']));
    return answer;
  }

  /** Resolves to the revision of the change. */
  async put(key: string, value: string, lease = '0'): Promise<number> {
    const { header } = await this.call('kv/put', { key: base64(key), value: base64(value), lease });
    return Number((header as Json)['revision']);
  }

  /** All keys, at a revision or now. */
  async keys(revision = 0): Promise<readonly Json[]> {
    return (await this.call('kv/range', { ...ALL_KEYS, revision }))['kvs'] as Json[];
  }

  /** Watches all keys from the revision `start` until a change at `end`, or until the watch is cancelled. */
  async watch(start: number, end: number): Promise<WatchResult> {
    const { body } = await this.#post('watch', { create_request: { ...ALL_KEYS, start_revision: start } });
    const events: Json[] = [];
    let text = '';
    for await (const chunk of body as AsyncIterable<Uint8Array>) {
      const lines = (text + Buffer.from(chunk).toString()).split('\n');
      text = lines.pop() ?? '';
      for (const line of lines) {
        const { result } = JSON.parse(line) as { result: { events?: Json[]; compact_revision?: string } };
        events.push(...(result.events ?? []));
        const last = Number((events.at(-1)?.['kv'] as Json | undefined)?.['mod_revision']);
        if (last >= end || result.compact_revision !== undefined)
          return { events, compactRevision: result.compact_revision };
      }
    }
    throw new Error(`the watch from ${start} ended before revision ${end}`);
  }

  #post(path: string, body: object): Promise<Response> {
    const headers = { 'content-type': 'application/json', ...this.#headers };
    return fetch(`${this.#url}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  }
}
