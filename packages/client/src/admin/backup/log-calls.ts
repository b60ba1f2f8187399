import { isSeaworthyError } from '../../errors.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import { parseJson } from '../../system/json-body.ts';
import type { JsonApi, JsonCallOptions, JsonResponse } from '../http/json-api.ts';
import { JsonFields } from '../http/json-fields.ts';
import { StickyConnection } from '../http/sticky-connection.ts';

/** One entry may be as large as the largest request that a server can be told to accept. */
const MAX_PAGE_BYTES = 128 * 1_048_576;
/** How long a server may take before the next one is asked. It grows on a link that is too slow for that. */
const ATTEMPT_MS = { least: 2_000, most: 60_000 } as const;
/** The archiver reports a failure after the time of this many attempts. */
const ATTEMPTS = 4;
/** How often the servers are asked for entries that one of them lacks. A load balancer may pick the same one again. */
const SEARCHES = 12;

/** An answer of `POST /v1/archive/entries`, whose fields the server's `log-feed.ts` explains. */
export interface LogPage {
  readonly cluster: string;
  readonly identity: string;
  readonly isSuccessor: boolean;
  readonly applied: number;
  readonly revision: number;
  readonly now: number;
  readonly until: number;
  readonly previous: string | null;
  readonly isCompacted: boolean;
  readonly entries: PageEntries | null;
}

export interface PageEntries {
  readonly last: number;
  readonly fingerprint: string;
  readonly isHousekeeping: boolean;
  readonly isExact: boolean;
  readonly times: readonly { readonly count: number; readonly second: number }[];
  readonly data: Buffer;
}

/** The index after which to read, and what the archiver reports about its archive. */
export interface LogRequest {
  readonly after?: number;
  readonly archive?: string;
  readonly stored?: number;
  readonly behindMs?: number;
}

/** Reads a cluster's log from any of its servers. */
export class LogCalls {
  readonly #api: () => JsonApi;
  readonly #connection = new StickyConnection();
  readonly #signal: AbortSignal;
  #attemptMs: number = ATTEMPT_MS.least;

  constructor(api: () => JsonApi, signal: AbortSignal) {
    this.#api = api;
    this.#signal = signal;
  }

  /** The page says that the entries are compacted only if no server was found that has them. */
  async read(request: LogRequest): Promise<LogPage> {
    const attemptMs = this.#attemptMs;
    this.#attemptMs = Math.min(2 * attemptMs, ATTEMPT_MS.most);
    const page = await this.#request(request, { attemptMs, timeoutMs: ATTEMPTS * attemptMs });
    this.#attemptMs = Math.max(attemptMs / 2, ATTEMPT_MS.least);
    if (!page.isCompacted) return page;
    const { endpoints } = this.#api();
    const hurried = { attemptMs, timeoutMs: attemptMs };
    const failed = new Set<Endpoint>();
    for (let search = 0; search < Math.max(SEARCHES, endpoints.length); search++) {
      const endpoint = endpoints[search % endpoints.length] as Endpoint;
      if (failed.has(endpoint)) continue;
      this.#connection.close();
      try {
        const other = await this.#request(request, hurried, [endpoint]);
        if (!other.isCompacted) return other;
      } catch (error) {
        if (!isSeaworthyError(error) || !error.retryable) throw error;
        failed.add(endpoint);
      }
    }
    return page;
  }

  close(): void {
    this.#connection.close();
  }

  async #request(
    request: LogRequest,
    limits: JsonCallOptions,
    endpoints?: readonly Endpoint[],
  ): Promise<LogPage> {
    const query = Object.entries(request).map(([name, value]) => `${name}=${String(value)}`);
    const path = `archive/entries?${query.join('&')}`;
    const call = { method: 'POST', path, isIdempotent: true, maxRawBytes: MAX_PAGE_BYTES } as const;
    const options = { ...limits, signal: this.#signal, connection: this.#connection };
    return pageIn(await this.#api().request(call, options, endpoints));
  }
}

/** A page is a line of JSON, followed by the entries. */
function pageIn({ endpoint, raw = new Uint8Array(0) }: JsonResponse): LogPage {
  const bytes = Buffer.from(raw.buffer, raw.byteOffset, raw.length);
  const end = bytes.indexOf('\n') + 1;
  const answer = new JsonFields(endpoint, 'the page', parseJson(bytes.toString('utf8', 0, end)));
  const entries = answer.objectOrNull('entries', 'the entries');
  return {
    cluster: answer.text('cluster'),
    identity: answer.text('identity'),
    isSuccessor: answer.flag('isSuccessor'),
    applied: answer.whole('applied'),
    revision: answer.whole('revision'),
    now: answer.whole('now'),
    until: answer.whole('until'),
    previous: answer.textOrNull('previous'),
    isCompacted: answer.flag('isCompacted'),
    entries: entries && {
      last: entries.whole('last'),
      fingerprint: entries.text('fingerprint'),
      isHousekeeping: entries.flag('isHousekeeping'),
      isExact: entries.flag('isExact'),
      times: entries
        .objects('times', 'a time')
        .map((time) => ({ count: time.whole('count'), second: time.whole('second') })),
      data: bytes.subarray(end),
    },
  };
}
