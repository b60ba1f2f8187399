import { once } from 'node:events';

import { type Client, createClient } from '@seaworthy/client';
import { inParallel, MIB } from '@seaworthy/test-support';
import { GrpcClient, HttpClient, LineClient } from '@seaworthy/test-support/clients';

/** Where the node listens, and the credentials of its user `root`. */
export interface Target {
  readonly port: number;
  readonly linesPort: number;
  readonly token: string;
  readonly etcdToken: string;
}

/**
 * The errors with which a node may protect its memory, or give up on a busy machine. Any other error fails the search,
 * because a request that is refused as malformed tests nothing.
 */
const REFUSAL =
  /quota_exceeded|database space exceeded|too[ _]large|too many requests|busy|memory|set a limit|compacted|observe again|session_expired|timed out|outcome_unknown/;
/**
 * A node that is short of memory may also close connections. It refuses a new one with `busy` in HTTP/1.1, which an
 * HTTP/2 client reports as a protocol error. The search checks separately that the node has not died.
 */
const DISCONNECTION =
  /ECONNRESET|EPIPE|socket hang up|aborted|was closed|NGHTTP2_|GOAWAY|ERR_HTTP2_(ERROR Protocol error|STREAM_CANCEL)/;

/** The connections of one step of the search, and the outcomes of their requests. */
export class Clients {
  readonly outcomes = new Map<string, number>();
  readonly #target: Target;
  readonly #endpoint: string;
  readonly #opened: { close(): unknown }[] = [];
  #isClosed = false;

  constructor(target: Target) {
    this.#target = target;
    this.#endpoint = `127.0.0.1:${target.port}`;
  }

  grpc(): GrpcClient {
    const client = new GrpcClient(this.#endpoint, { windowBytes: 16 * MIB });
    client.token = this.#target.etcdToken;
    return this.#keep(client);
  }

  http(authorization = `Bearer ${this.#target.token}`): HttpClient {
    return this.#keep(new HttpClient(this.#endpoint, { authorization }));
  }

  gateway(): HttpClient {
    return this.http(this.#target.etcdToken);
  }

  lines(): LineClient {
    return this.#keep(new LineClient(this.#target.linesPort, { token: this.#target.token }));
  }

  native(): Client {
    const { token } = this.#target;
    return this.#keep(createClient({ endpoints: this.#endpoint, token, timeoutMs: 120_000 }));
  }

  /** Sends `count` requests, `width` at a time, and counts their outcomes. It ends early once the store is full. */
  async send(count: number, width: number, request: (number: number) => Promise<unknown>): Promise<void> {
    const isFull = (): boolean =>
      ['quota_exceeded', 'database space exceeded'].some((why) => this.outcomes.has(why));
    const numbers = { next: 0 };
    await inParallel(width, width, async () => {
      while (numbers.next < count && !this.#isClosed && !isFull()) {
        const outcome = await request(numbers.next++).then(
          () => 'answered',
          (error: unknown) => this.#outcomeOf(error),
        );
        this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
      }
    });
  }

  /** Abandons the open requests. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#opened.splice(0).map((client) => client.close()));
  }

  #keep<Opened extends { close(): unknown }>(client: Opened): Opened {
    if (this.#isClosed) void client.close();
    else this.#opened.push(client);
    return client;
  }

  #outcomeOf(error: unknown): string {
    if (this.#isClosed) return 'abandoned';
    const { code, message } = error as { code?: string; message: string };
    const text = `${code} ${message}`;
    const refusal = REFUSAL.exec(text)?.[0];
    if (refusal !== undefined) return refusal;
    if (DISCONNECTION.test(text)) return 'disconnected';
    throw error;
  }
}

/** Reads the whole answer to an HTTP request without keeping it. */
export async function discard(
  ...[client, ...request]: [HttpClient, ...Parameters<HttpClient['open']>]
): Promise<void> {
  await once((await client.open(...request)).resume(), 'end');
}
