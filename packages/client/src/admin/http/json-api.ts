import { forCaller, isError, SeaworthyError } from '../../errors.ts';
import { checkTimeout, type CallOptions, type Settings } from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import { pause } from '../../system/timeouts.ts';
import { isDefinite, errorOf } from './error-response.ts';
import { failover } from './failover.ts';
import { GrowingTimeout } from './growing-timeout.ts';
import { JsonFields } from './json-fields.ts';
import { send, type HttpRequest, type SendOptions } from './send.ts';
import { withConnection, type StickyConnection } from './sticky-connection.ts';

/** A request that any server can answer. */
export interface JsonCall extends HttpRequest {
  /** The request changes no data, so it may be retried after a lost response, like every GET. */
  readonly isIdempotent?: boolean;
  /** The error statuses that the caller handles itself. */
  readonly expected?: readonly number[];
}

export interface JsonCallOptions extends CallOptions {
  /** The timeout of the first attempt of a repeatable request. Default: an equal share of `timeoutMs`. */
  readonly attemptMs?: number;
  /**
   * The connection to use. It stays open to the server that answered, and the caller must close it. Default: a
   * connection for this call only.
   */
  readonly connection?: StickyConnection;
}

export interface JsonResponse {
  readonly endpoint: Endpoint;
  readonly status: number;
  readonly answer: JsonFields;
  /** The body, if the call asked for bytes and got them. */
  readonly raw?: Uint8Array | undefined;
}

const STATUS: JsonCall = { method: 'GET', path: 'status' };

/**
 * Sends admin requests over HTTP, for the operations that the native protocol lacks. A request that changes data is
 * never repeated once a server may have received it.
 */
export class JsonApi {
  readonly #settings: Settings;
  readonly #end: AbortSignal;
  readonly #feature: string;
  /** The server that answered last; it is tried first. */
  #lastGood: Endpoint = '';

  /**
   * `end` is aborted when the client is closed. `feature` is the name of this API, for the error that is thrown if a
   * server's release does not have it.
   */
  constructor(settings: Settings, end: AbortSignal, feature: string) {
    this.#settings = settings;
    this.#end = end;
    this.#feature = feature;
  }

  get endpoints(): readonly Endpoint[] {
    return this.#settings.endpoints;
  }

  knows(endpoint: Endpoint): boolean {
    return this.#settings.endpoints.includes(endpoint);
  }

  /** Tries the servers, or only `endpoints`, until one answers or the timeout passes. */
  async request(
    call: JsonCall,
    options: JsonCallOptions,
    endpoints: readonly Endpoint[] = this.#settings.endpoints,
  ): Promise<JsonResponse> {
    const { connection } = options;
    try {
      return await (connection === undefined
        ? withConnection((own) => this.#failover(call, options, endpoints, own))
        : this.#failover(call, options, endpoints, connection));
    } catch (error) {
      // Recreate the error, because the original was thrown so deep that its stack trace does not reach the caller.
      throw forCaller(error);
    }
  }

  /** Waits for the maximum backoff. */
  async pause({ signal }: CallOptions): Promise<void> {
    const { backoff, ports } = this.#settings;
    await pause(ports.clock, backoff.maxMs, this.#end, signal);
  }

  async #failover(
    call: JsonCall,
    options: JsonCallOptions,
    endpoints: readonly Endpoint[],
    connection: StickyConnection,
  ): Promise<JsonResponse> {
    const { signal, timeoutMs = this.#settings.timeoutMs } = options;
    const { backoff, ports } = this.#settings;
    const { clock } = ports;
    const endsAt = clock.monotonicNow() + checkTimeout(timeoutMs);
    const signals = [this.#end, signal];
    // Limit each attempt, so that a server that hangs leaves time for the others. That applies even with one endpoint,
    // since several servers may be behind the same address.
    const { attemptMs = Math.ceil(timeoutMs / Math.max(2, endpoints.length)) } = options;
    const timeout = new GrowingTimeout(clock, attemptMs);
    const within = (ms: number): SendOptions => ({
      timeoutMs: Math.max(1, Math.min(ms, endsAt - clock.monotonicNow())),
      signals,
      connection,
    });
    const first = Math.max(0, endpoints.indexOf(this.#lastGood));
    return await failover({
      endpoints: () => [...endpoints.slice(first), ...endpoints.slice(0, first)],
      attempt: async (endpoint) => {
        // A change cannot be retried on another server. So ask for the status first, and send the change on the
        // connection on which a server has just answered.
        if (!isRepeatable(call)) await timeout.run((ms) => send(ports, endpoint, STATUS, within(ms)));
        const attempt = (ms: number): Promise<JsonResponse> => this.#attempt(endpoint, call, within(ms));
        const response = await (isRepeatable(call) ? timeout.run(attempt) : attempt(Infinity));
        this.#lastGood = endpoint;
        return response;
      },
      onFailure: (error) => {
        this.#lastGood = '';
        connection.close();
        if (!error.retryable || clock.monotonicNow() + backoff.maxMs >= endsAt) throw error;
      },
      afterRound: () => this.pause(options),
    });
  }

  async #attempt(endpoint: Endpoint, call: JsonCall, options: SendOptions): Promise<JsonResponse> {
    const answer = await send(this.#settings.ports, endpoint, call, options).catch((error: unknown) => {
      // A server that was not reached has done nothing.
      const isLost = error instanceof SeaworthyError && error.code === 'unavailable' && !wasRefused(error);
      throw isRepeatable(call) || !isLost ? error : indeterminate(error);
    });
    const { status, body, raw } = answer;
    if (status < 300 || call.expected?.includes(status) === true)
      return { endpoint, status, answer: new JsonFields(endpoint, 'the answer', body), raw };
    const refusal = errorOf(endpoint, answer, this.#feature);
    throw isRepeatable(call) || isDefinite(answer) ? refusal : indeterminate(refusal);
  }
}

function isRepeatable({ method, isIdempotent = false }: JsonCall): boolean {
  return method === 'GET' || isIdempotent;
}

function indeterminate(cause: SeaworthyError): SeaworthyError {
  const text = 'the change may or may not have happened; check its effect before you repeat it';
  return new SeaworthyError('outcome_unknown', text, { outcome: 'unknown', cause });
}

function wasRefused({ cause }: SeaworthyError): boolean {
  const code = isError(cause) && 'code' in cause ? cause.code : undefined;
  return code === 'ECONNREFUSED' || code === 'ENOTFOUND' || code === 'EHOSTUNREACH';
}
