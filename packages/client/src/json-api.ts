import type { Endpoint } from './endpoint.ts';
import { SeaworthyError } from './errors.ts';
import { Fields } from './fields.ts';
import { isClear, refusalOf } from './members/refusal.ts';
import { checkTimeout, type CallOptions, type Settings } from './options.ts';
import type { JsonRequest } from './ports.ts';
import { answerWithin, pause, type AnswerTime } from './within.ts';

/** A request to whichever server answers. `path` follows `/v1/`. */
export type JsonCall = Pick<JsonRequest, 'method' | 'body'> & { readonly path: string };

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
    { signal, timeoutMs = this.#settings.timeoutMs }: CallOptions,
    endpoints: readonly Endpoint[] = this.#settings.endpoints,
  ): Promise<{ readonly endpoint: Endpoint; readonly answer: Fields }> {
    const { backoff, ports } = this.#settings;
    const { clock } = ports;
    const endsAt = clock.monotonicNow() + checkTimeout(timeoutMs);
    const signals = [this.#end, ...(signal === undefined ? [] : [signal])];
    // A change cannot be repeated elsewhere, so it goes to a server that has answered.
    if (call.method !== 'GET' && this.#answered === '' && endpoints.length > 1)
      await this.ask({ method: 'GET', path: 'status' }, { signal, timeoutMs }, endpoints);
    const first = Math.max(0, endpoints.indexOf(this.#answered));
    // A server that hangs must leave time for the others.
    const eachMs = call.method === 'GET' ? Math.ceil(timeoutMs / endpoints.length) : Infinity;
    for (let attempt = 0; ; attempt++) {
      const endpoint = endpoints[(first + attempt) % endpoints.length] as Endpoint;
      const leftMs = Math.max(1, Math.min(eachMs, endsAt - clock.monotonicNow()));
      try {
        const answer = await this.#attempt(endpoint, call, { clock, timeoutMs: leftMs, signals });
        this.#answered = endpoint;
        return { endpoint, answer };
      } catch (error) {
        this.#answered = '';
        const mayGoOn = error instanceof SeaworthyError && error.retryable;
        if (!mayGoOn || clock.monotonicNow() + backoff.maxMs >= endsAt) throw error;
      }
      if ((attempt + 1) % endpoints.length === 0) await pause(clock, backoff.maxMs, ...signals);
    }
  }

  async #attempt(endpoint: Endpoint, { method, path, body }: JsonCall, time: AnswerTime): Promise<Fields> {
    const request = { method, url: `${endpoint}/v1/${path}`, body };
    const { requestJson } = this.#settings.ports;
    const answer = await answerWithin(endpoint, time, (signal) => requestJson(request, signal)).catch(
      (error: unknown) => {
        // A server that was not reached has done nothing.
        const isLost = error instanceof SeaworthyError && error.code === 'unavailable' && !wasRefused(error);
        throw method === 'GET' || !isLost ? error : unclear(error);
      },
    );
    if (answer.status < 300) return new Fields(endpoint, 'the answer', answer.body);
    const refusal = refusalOf(endpoint, answer, this.#what);
    throw method === 'GET' || isClear(answer) ? refusal : unclear(refusal);
  }
}

function unclear(cause: SeaworthyError): SeaworthyError {
  const text = 'the change may or may not have happened; look before you repeat it';
  return new SeaworthyError('outcome_unknown', text, { outcome: 'unknown', cause });
}

function wasRefused({ cause }: SeaworthyError): boolean {
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
  return code === 'ECONNREFUSED' || code === 'ENOTFOUND' || code === 'EHOSTUNREACH';
}
