import { SeaworthyError } from '../../errors.ts';
import { checkTimeout, type CallOptions, type Settings } from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import type { JsonAnswer, JsonRequest } from '../../system/ports.ts';
import { answerWithin, pause, type AnswerTime } from '../../system/timeouts.ts';
import { isClear, refusalOf } from './error-response.ts';
import { Fields } from './fields.ts';
import { withConnection, type KeptConnection } from './sticky-connection.ts';

/** A request to whichever server answers. `path` follows `/v1/`. */
export type JsonCall = Pick<JsonRequest, 'method' | 'body'> & {
  readonly path: string;
  /** It changes no data, so it may be repeated when its answer is lost, as every GET. */
  readonly isHarmless?: boolean;
  /** Statuses of errors that the caller deals with itself. */
  readonly expected?: readonly number[];
};

export interface AskOptions extends CallOptions {
  /** How long one server may take for what can be repeated. Default: its share of `timeoutMs`. */
  readonly attemptMs?: number;
  /** Stays open to the server that answered; the caller closes it. Default: one for this call alone. */
  readonly connection?: KeptConnection;
}

export interface Answered {
  readonly endpoint: Endpoint;
  readonly status: number;
  readonly answer: Fields;
}

const STATUS: JsonCall = { method: 'GET', path: 'status' };

/** Asks servers over HTTP for what the native protocol does not know. */
export class JsonApi {
  readonly #settings: Settings;
  readonly #end: AbortSignal;
  readonly #what: string;
  /** The server that answered last is asked first. */
  #answered: Endpoint = '';

  /** `end` is aborted when the client is closed. `what`: for servers of a release that does not know it. */
  constructor(settings: Settings, end: AbortSignal, what: string) {
    this.#settings = settings;
    this.#end = end;
    this.#what = what;
  }

  knows(endpoint: Endpoint): boolean {
    return this.#settings.endpoints.includes(endpoint);
  }

  /** Asks one server after the other, or only `endpoints`, until one answers or time is up. */
  async ask(
    call: JsonCall,
    options: AskOptions,
    endpoints: readonly Endpoint[] = this.#settings.endpoints,
  ): Promise<Answered> {
    const { connection } = options;
    return await (connection === undefined
      ? withConnection((own) => this.#ask(call, options, endpoints, own))
      : this.#ask(call, options, endpoints, connection));
  }

  /** Lets the longest backoff pass. */
  async pause({ signal }: CallOptions): Promise<void> {
    const { backoff, ports } = this.#settings;
    await pause(ports.clock, backoff.maxMs, this.#end, ...(signal === undefined ? [] : [signal]));
  }

  async #ask(
    call: JsonCall,
    options: AskOptions,
    endpoints: readonly Endpoint[],
    connection: KeptConnection,
  ): Promise<Answered> {
    const { signal, timeoutMs = this.#settings.timeoutMs } = options;
    const { backoff, ports } = this.#settings;
    const { clock } = ports;
    const endsAt = clock.monotonicNow() + checkTimeout(timeoutMs);
    const signals = [this.#end, ...(signal === undefined ? [] : [signal])];
    // A server that hangs must leave time for the others, which may also be behind the same address.
    const { attemptMs = Math.ceil(timeoutMs / Math.max(2, endpoints.length)) } = options;
    const within = (ms: number): AnswerTime => ({
      clock,
      timeoutMs: Math.max(1, Math.min(ms, endsAt - clock.monotonicNow())),
      signals,
    });
    const first = Math.max(0, endpoints.indexOf(this.#answered));
    for (let attempt = 0; ; attempt++) {
      const endpoint = endpoints[(first + attempt) % endpoints.length] as Endpoint;
      try {
        // A change cannot be repeated elsewhere, so it goes over a connection on which a server has just answered.
        if (!isRepeatable(call)) await this.#send(endpoint, STATUS, within(attemptMs), connection);
        const time = within(isRepeatable(call) ? attemptMs : Infinity);
        const answered = await this.#attempt(endpoint, call, time, connection);
        this.#answered = endpoint;
        return answered;
      } catch (error) {
        this.#answered = '';
        connection.close();
        const mayGoOn = error instanceof SeaworthyError && error.retryable;
        if (!mayGoOn || clock.monotonicNow() + backoff.maxMs >= endsAt) throw error;
      }
      if ((attempt + 1) % endpoints.length === 0) await this.pause(options);
    }
  }

  async #attempt(
    endpoint: Endpoint,
    call: JsonCall,
    time: AnswerTime,
    connection: KeptConnection,
  ): Promise<Answered> {
    const answer = await this.#send(endpoint, call, time, connection).catch((error: unknown) => {
      // A server that was not reached has done nothing.
      const isLost = error instanceof SeaworthyError && error.code === 'unavailable' && !wasRefused(error);
      throw isRepeatable(call) || !isLost ? error : unclear(error);
    });
    const { status, body } = answer;
    if (status < 300 || call.expected?.includes(status) === true)
      return { endpoint, status, answer: new Fields(endpoint, 'the answer', body) };
    const refusal = refusalOf(endpoint, answer, this.#what);
    throw isRepeatable(call) || isClear(answer) ? refusal : unclear(refusal);
  }

  async #send(
    endpoint: Endpoint,
    { method, path, body }: JsonCall,
    time: AnswerTime,
    connection: KeptConnection,
  ): Promise<JsonAnswer> {
    const request = { method, url: `${endpoint}/v1/${path}`, body, connection: connection.signal };
    return await answerWithin(endpoint, time, (signal) => this.#settings.ports.requestJson(request, signal));
  }
}

function isRepeatable({ method, isHarmless = false }: JsonCall): boolean {
  return method === 'GET' || isHarmless;
}

function unclear(cause: SeaworthyError): SeaworthyError {
  const text = 'the change may or may not have happened; look before you repeat it';
  return new SeaworthyError('outcome_unknown', text, { outcome: 'unknown', cause });
}

function wasRefused({ cause }: SeaworthyError): boolean {
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
  return code === 'ECONNREFUSED' || code === 'ENOTFOUND' || code === 'EHOSTUNREACH';
}
