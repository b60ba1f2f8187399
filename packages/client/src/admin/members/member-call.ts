import { SeaworthyError } from '../../errors.ts';
import type { Settings } from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import type { JsonAnswer } from '../../system/ports.ts';
import { abortedBy, pause } from '../../system/timeouts.ts';
import { isDefinite, errorOf } from '../http/error-response.ts';
import { failover } from '../http/failover.ts';
import { HedgedRequests } from '../http/hedged-requests.ts';
import { send, type HttpRequest } from '../http/send.ts';
import type { StickyConnection } from '../http/sticky-connection.ts';
import { MEMBERS_PATH, type Change } from './changes.ts';
import { readMembers, type Members } from './member.ts';

/**
 * The interval between polls for a change's effect, and before retrying a change that was
 * temporarily refused.
 */
const POLL_MS = 250;
/** Polling stops after this many attempts, even without a deadline. */
const MAX_POLLS = 40;

/** A member list and the server that returned it. */
export interface Found {
  readonly endpoint: Endpoint;
  readonly members: Members;
}

/**
 * One membership call across all its attempts. A change whose response was lost is never resent;
 * the call polls the member list for its effect instead.
 */
export class MemberCall {
  readonly #settings: Settings;
  readonly #endpoints: Endpoint[];
  readonly #signal: AbortSignal;
  /**
   * The connection to the server that last returned the member list. It is reused because, behind a load balancer, a
   * new connection might reach a server that is down.
   */
  readonly #connection: StickyConnection;
  /** Why the last attempt failed. */
  #failure: SeaworthyError | undefined;
  /** Why a change that was sent got no definite response. */
  #lost: SeaworthyError | undefined;

  /**
   * `endpoints` is shared by all calls, and an endpoint that fails is moved to the end of that list. `signal` ends the
   * call. The caller must close `connection`.
   */
  constructor(settings: Settings, endpoints: Endpoint[], signal: AbortSignal, connection: StickyConnection) {
    this.#connection = connection;
    this.#settings = settings;
    this.#endpoints = endpoints;
    this.#signal = signal;
  }

  /** Tries the servers until one returns the member list. */
  async find(): Promise<Found> {
    const { ports, attemptTimeoutMs } = this.#settings;
    const requests = new HedgedRequests(ports, attemptTimeoutMs, [this.#signal]);
    try {
      return await this.#find(requests);
    } finally {
      requests.close();
    }
  }

  async #find(requests: HedgedRequests): Promise<Found> {
    return await failover({
      endpoints: () => [...this.#endpoints],
      attempt: (endpoint) => this.#list(requests, endpoint),
      onFailure: (error, endpoint) => {
        if (this.#signal.aborted) throw error;
        this.#failure = error;
        this.#endpoints.push(...this.#endpoints.splice(this.#endpoints.indexOf(endpoint), 1));
      },
      afterRound: async (failures) => {
        // An unreachable server may come back; one whose release is too old will not change.
        const final = failures.find(({ retryable }) => !retryable);
        if (final !== undefined) throw final;
        await this.#pause(this.#settings.backoff.maxMs);
      },
    });
  }

  /**
   * Sends a change to a server that has just answered. An address that silently drops traffic then only costs time, and
   * does not leave the outcome of the change unknown.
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
      // Do not retry `change_in_progress`, because the server has already waited for the other change to end.
      if (!result.retryable || result.code === 'change_in_progress') throw result;
      this.#failure = result;
      await this.#pause(POLL_MS);
      // A server that was removed or lost leadership may have made the change and only failed to
      // report it.
      const found = await this.find();
      const seen = change.seen(found.members, before);
      if (seen !== undefined) return seen;
      endpoint = found.endpoint;
    }
  }

  /** The error for the caller when the call ended with `error`. */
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

  async #list(requests: HedgedRequests, next: Endpoint): Promise<Found> {
    const { endpoint, answer, connection } = await requests.get(next, MEMBERS_PATH);
    if (answer.status !== 200) throw errorOf(endpoint, answer);
    this.#connection.takeOver(connection);
    return { endpoint, members: readMembers(endpoint, answer.body) };
  }

  /**
   * Returns the change's result or its error; outcome `unknown` means that it may have happened
   * anyway.
   */
  async #attempt<Result>(endpoint: Endpoint, change: Change<Result>): Promise<Result | SeaworthyError> {
    try {
      const answer = await this.#send(endpoint, change);
      if (answer.status < 300) return change.read(endpoint, answer.body);
      const refusal = errorOf(endpoint, answer);
      return isDefinite(answer) ? refusal : indeterminate(refusal);
    } catch (error) {
      if (!(error instanceof SeaworthyError)) throw error;
      return indeterminate(error);
    }
  }

  #send(endpoint: Endpoint, request: HttpRequest): Promise<JsonAnswer> {
    return send(this.#settings.ports, endpoint, request, {
      timeoutMs: Infinity,
      signals: [this.#signal],
      connection: this.#connection,
    });
  }

  /** Polls the member list for the effect of a change whose response was lost. */
  async #pollUntilApplied<Result>({ seen }: Change<Result>, before: Members): Promise<Result> {
    for (let poll = 0; poll < MAX_POLLS; poll++) {
      const { members } = await this.find();
      const result = seen(members, before);
      if (result !== undefined) return result;
      await this.#pause(POLL_MS);
    }
    throw this.#lost ?? new Error('the list of members was polled for a change that already had its answer');
  }

  async #pause(ms: number): Promise<void> {
    await pause(this.#settings.ports.clock, ms, this.#signal);
  }
}

function indeterminate(error: SeaworthyError): SeaworthyError {
  return new SeaworthyError(error.code, error.message, { outcome: 'unknown', cause: error.cause });
}
