import { SeaworthyError } from '../../errors.ts';
import type { Settings } from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import type { JsonAnswer } from '../../system/ports.ts';
import { abortedBy, pause } from '../../system/timeouts.ts';
import { isDefinite, errorOf } from '../http/error-response.ts';
import { failover } from '../http/failover.ts';
import { send, type HttpRequest } from '../http/send.ts';
import type { StickyConnection } from '../http/sticky-connection.ts';
import { MEMBERS_PATH, type Change } from './changes.ts';
import { readMembers, type Members } from './member.ts';

/** Between two looks at whether a change took effect, and before one that was refused for now is tried again. */
const POLL_MS = 250;
/** After so many looks there is no more hope, deadline or not. */
const MAX_POLLS = 40;

/** A server that has told the members. */
export interface Found {
  readonly endpoint: Endpoint;
  readonly members: Members;
}

/** One call on the members of a cluster, over as many attempts as it takes. */
export class MemberCall {
  readonly #settings: Settings;
  readonly #endpoints: Endpoint[];
  readonly #signal: AbortSignal;
  /** To the server that told the members last. Behind a balancer, a new one might lead to a server that is down. */
  readonly #connection: StickyConnection;
  /** Why the last attempt failed. */
  #failure: SeaworthyError | undefined;
  /** Why no clear answer came to a change that was sent. */
  #lost: SeaworthyError | undefined;

  /** `endpoints` are those of all calls: whoever fails goes to their end. `signal` ends the call. The caller closes `connection`. */
  constructor(settings: Settings, endpoints: Endpoint[], signal: AbortSignal, connection: StickyConnection) {
    this.#connection = connection;
    this.#settings = settings;
    this.#endpoints = endpoints;
    this.#signal = signal;
  }

  /** Asks one server after the other for the members, until one tells them. */
  async find(): Promise<Found> {
    return await failover({
      endpoints: () => [...this.#endpoints],
      attempt: async (endpoint) => ({ endpoint, members: await this.#list(endpoint) }),
      onFailure: (error, endpoint) => {
        if (this.#signal.aborted) throw error;
        this.#failure = error;
        this.#endpoints.push(...this.#endpoints.splice(this.#endpoints.indexOf(endpoint), 1));
      },
      afterRound: async (failures) => {
        // A server that cannot be reached may come back; one that is too old stays so.
        const final = failures.find(({ retryable }) => !retryable);
        if (final !== undefined) throw final;
        await this.#pause(this.#settings.backoff.maxMs);
      },
    });
  }

  /**
   * Makes a change by way of a server that has just been found to answer, so that an address which swallows everything
   * costs time and not certainty. What may have been done is not sent again, but looked for.
   */
  async change<Result>(change: Change<Result>, first: Found): Promise<Result> {
    const before = first.members;
    let { endpoint } = first;
    for (;;) {
      const result = await this.#attempt(endpoint, change);
      if (!(result instanceof SeaworthyError)) return result;
      if (result.outcome === 'unknown') {
        this.#lost = result;
        return await this.#pollUntilApplied(change, before);
      }
      // Servers have waited already for another change to end.
      if (!result.retryable || result.code === 'change_in_progress') throw result;
      this.#failure = result;
      await this.#pause(POLL_MS);
      // A server that was removed, or leads no more, may have refused to tell of it only.
      const found = await this.find();
      const seen = change.seen(found.members, before);
      if (seen !== undefined) return seen;
      endpoint = found.endpoint;
    }
  }

  /** What the caller is told when the call ended with `error`. */
  conclude(error: unknown): unknown {
    const end = this.#signal.aborted ? abortedBy(this.#signal) : undefined;
    const late = end?.code === 'timeout';
    if (this.#lost !== undefined) {
      const text = 'the membership change may or may not have happened; check the list of members';
      const code = end === undefined || late ? 'outcome_unknown' : end.code;
      return new SeaworthyError(code, text, { outcome: 'unknown', cause: this.#lost });
    }
    if (!late) return end ?? error;
    return new SeaworthyError('unavailable', end.message, { cause: this.#failure });
  }

  async #list(endpoint: Endpoint): Promise<Members> {
    this.#connection.close();
    const answer = await this.#send(
      endpoint,
      { method: 'GET', path: MEMBERS_PATH },
      this.#settings.attemptTimeoutMs,
    );
    if (answer.status !== 200) throw errorOf(endpoint, answer);
    return readMembers(endpoint, answer.body);
  }

  /** What a change came to, or why it did not; `unknown` as the outcome says that it may have happened all the same. */
  async #attempt<Result>(endpoint: Endpoint, change: Change<Result>): Promise<Result | SeaworthyError> {
    try {
      const answer = await this.#send(endpoint, change, Infinity);
      if (answer.status < 300) return change.read(endpoint, answer.body);
      const refusal = errorOf(endpoint, answer);
      return isDefinite(answer) ? refusal : indeterminate(refusal);
    } catch (error) {
      if (!(error instanceof SeaworthyError)) throw error;
      return indeterminate(error);
    }
  }

  #send(endpoint: Endpoint, request: HttpRequest, timeoutMs: number): Promise<JsonAnswer> {
    return send(this.#settings.ports, endpoint, request, {
      timeoutMs,
      signals: [this.#signal],
      connection: this.#connection,
    });
  }

  /** Looks whether a change took effect that nobody answered. */
  async #pollUntilApplied<Result>({ seen }: Change<Result>, before: Members): Promise<Result> {
    for (let poll = 0; poll < MAX_POLLS; poll++) {
      const { members } = await this.find();
      const result = seen(members, before);
      if (result !== undefined) return result;
      await this.#pause(POLL_MS);
    }
    throw this.#lost ?? new Error('a change that was answered was looked for');
  }

  async #pause(ms: number): Promise<void> {
    await pause(this.#settings.ports.clock, ms, this.#signal);
  }
}

function indeterminate(error: SeaworthyError): SeaworthyError {
  return new SeaworthyError(error.code, error.message, { outcome: 'unknown', cause: error.cause });
}
