/*
 * Runs requests through a server's interceptors. This module authenticates the caller, shows the request to the
 * interceptors, and limits the wait for their decision. The answer to an allowed request goes straight to the client.
 * The interceptors are only notified of the answer, so they can neither delay nor alter it.
 */
import { AsyncResource } from 'node:async_hooks';

import { InterceptorChain, isRefusalRetryable, type ErrorReply, type Reply } from '@seaworthy/client/wire';
import type { Cancel, Clock } from '@seaworthy/core';
import type { Warning } from '@seaworthy/replica/internal';

import { Semaphore } from '../../admission/semaphore.ts';
import type { Caller } from '../auth/caller.ts';
import { NO_ANSWER } from '../auth/privileges.ts';
import type { KvService } from '../kv-service.ts';
import { isRefusal, refusal, STOPPING, UNDECIDED } from '../refusals.ts';
import type { KvServiceOptions } from '../service-options.ts';
import { describeAction, describeCommand, type Description } from './description.ts';
import type { ServerInterceptor } from './interceptor.ts';
import { hasUnseenKey } from './operations.ts';
import { callOf, LargeOperations } from './server-call.ts';

/**
 * The time within which the interceptors must allow or refuse a request. It is well below a client's default timeout.
 */
export const DECISION_MS = 2000;
/**
 * The interval at which progress is signalled while the interceptors decide. A native client gives up on a server that
 * is silent for a second. It could then not trust a refusal from the next server that it tries.
 */
const PROGRESS_MS = 250;
const MAX_MESSAGE = 400;
/** The memory of a waiting request besides its bytes and operations: closures, promises, a timer and the interceptors. */
const WAITING_BYTES = 5_120;
/** Larger operations are built in turn. Requests with smaller ones never wait for them. */
const SMALL_BYTES = 16_384;
/** Large operations may take this fraction of the memory for requests in addition. */
const SHARE_OF_LARGE = 1 / 2;

/** Clients get no details of a fault: the error's text may quote data that they may not read. */
const FAILED = refusal('refused', 'an interceptor failed; see the log of the server');

type Abandon = (why: ErrorReply) => void;
/** What `next` resolves with. */
export type Result = Awaited<ReturnType<Parameters<ServerInterceptor>[1]>>;

/** A request that the interceptors have yet to decide on. Exactly one of `proceed` and `stop` is called. */
export interface Intercepted {
  readonly description: Description;
  readonly caller: Caller;
  /** Carries out the request, and passes its reply to `report`. */
  readonly proceed: (report: (reply: Reply) => void) => void;
  readonly stop: (why: ErrorReply) => void;
}

export interface InterceptionOptions {
  readonly interceptors: readonly ServerInterceptor[];
  readonly clock: Clock;
  /** Receives the faults of interceptors. */
  readonly onWarning: (warning: Warning) => void;
}

/** The error with which `next` rejects. */
class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly code: ErrorReply['code'];

  constructor({ code, message }: ErrorReply) {
    super(message);
    this.code = code;
  }
}

type Options = InterceptionOptions & Pick<KvServiceOptions, 'limits' | 'stateMachine'>;
type Service = Pick<KvService, 'privileges' | 'memory' | 'isAhead' | 'refused'>;

export class Interception {
  /** The number of requests that have been admitted, and have neither begun nor been refused. */
  waiting = 0;
  readonly #options: Options;
  readonly #service: Service;
  readonly #waitingMemory: Semaphore;
  readonly #largeMemory: Semaphore;
  /** The `AsyncLocalStorage` context in which the server was created. */
  readonly #context = new AsyncResource('seaworthy.interceptors');
  /**
   * The requests that the interceptors have not decided on yet. The function that fails a request is mapped to the
   * function that cancels its timer.
   */
  readonly #undecided = new Map<Abandon, Cancel | null>();
  #isStopped = false;

  constructor(options: Options, service: Service) {
    this.#options = options;
    this.#service = service;
    const { total } = service.memory;
    this.#waitingMemory = Semaphore.of(() => total);
    this.#largeMemory = Semaphore.of(() => total * SHARE_OF_LARGE);
  }

  /**
   * Takes the memory that a request needs while it waits. Returns the function to call once when the request begins or
   * is refused, or null if too many requests are waiting.
   */
  admit({ bytes }: Description): (() => void) | null {
    const amount = WAITING_BYTES + (bytes <= SMALL_BYTES ? bytes : 0);
    if (!this.#waitingMemory.tryTake(amount)) return null;
    this.waiting++;
    return () => {
      this.waiting--;
      this.#waitingMemory.release(amount);
    };
  }

  /**
   * Runs an admitted request through the interceptors. The decision is synchronous if the request need not wait, and the
   * authentication and all interceptors are synchronous.
   */
  run(request: Intercepted): void {
    const { privileges, isAhead } = this.#service;
    const { isLocal, hasLeasedKeys } = request.description;
    const authenticate = (onDenied: (why: ErrorReply) => void): void =>
      privileges.guard.authenticate(request.caller, (why, sender) =>
        why === null ? this.#decideInTurn(request, sender?.user ?? null) : onDenied(why),
      );
    const catchUp = (): void =>
      void privileges.catchUp().then(() => authenticate(request.stop), request.stop);
    // A server that lags may not know all keys of a lease yet.
    if (hasLeasedKeys && !isLocal && !isAhead) return catchUp();
    // Catch up and try again before denying, because a denial is final, and this node may not know a new password yet.
    authenticate((why) => (isLocal || isRefusalRetryable(why) ? request.stop(why) : catchUp()));
  }

  /** Carries out an administrative action within the interceptors. Rejects with an `ErrorReply` if `act` is not called. */
  aroundAction<Value>(
    caller: Caller,
    name: string,
    subject: string,
    act: () => Promise<Value>,
  ): Promise<Value> {
    const audit = (why: ErrorReply): void => this.#service.privileges.noteRefused(caller, name, subject, why);
    return this.#around(caller, describeAction(name, subject), act, () => NO_ANSWER, audit);
  }

  /**
   * Like {@link aroundAction}, but for a call of several steps, which the interceptors decide on as a whole. They see
   * `command`, which must cover all steps, and is not executed.
   */
  aroundSteps<Value>(
    caller: Caller,
    command: Uint8Array,
    act: () => Promise<Value>,
    toResult: (value: Value) => Result,
  ): Promise<Value> {
    const description = describeCommand(command, true, this.#options);
    if (description === null) return act();
    const audit = (why: ErrorReply): void =>
      this.#service.privileges.audit?.follow(caller, command, () => undefined)({ ok: false, refusal: why });
    return this.#around(caller, description, act, toResult, audit);
  }

  /** Fails the requests that are waiting for interceptors, so that the interceptors cannot delay the server's stop. */
  stop(): void {
    this.#isStopped = true;
    for (const fail of [...this.#undecided.keys()]) fail(STOPPING);
  }

  #around<Value>(
    caller: Caller,
    description: Description | ErrorReply,
    act: () => Promise<Value>,
    toResult: (value: Value) => Result,
    audit: (why: ErrorReply) => void,
  ): Promise<Value> {
    return new Promise((resolve, reject) => {
      const refuse = (why: ErrorReply): void => {
        audit(this.#service.refused(why));
        // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- each API maps refusals to its own errors
        reject(why);
      };
      if ('code' in description) return refuse(description);
      const leave = this.admit(description);
      if (leave === null) return refuse(UNDECIDED.tooMany);
      this.run({
        description,
        caller,
        proceed: (report) => {
          leave();
          const done = new Promise<Value>((settle) => settle(act()));
          done.then(
            (value) => report({ ok: true, answer: { ...NO_ANSWER, ...toResult(value) } }),
            (error: unknown) => report({ ok: false, refusal: refusalFor(error) }),
          );
          resolve(done);
        },
        stop: (why) => {
          leave();
          refuse(why);
        },
      });
    });
  }

  /** A large request waits, with only its bytes, until there is memory for its operations. */
  #decideInTurn(request: Intercepted, user: string | null): void {
    if (this.#isStopped) return request.stop(STOPPING);
    const { bytes } = request.description;
    if (bytes <= SMALL_BYTES) return this.#decide(request, user, null);
    const release = (): void => this.#largeMemory.release(bytes);
    const abandon = (why: ErrorReply): void => {
      this.#forget(abandon);
      request.stop(why);
    };
    const begin = (): void => {
      if (!this.#undecided.has(abandon)) return release();
      this.#forget(abandon);
      this.#decide(request, user, release);
    };
    this.#undecided.set(abandon, null);
    if (!this.#largeMemory.take(begin, bytes))
      this.#limit(request, abandon, () => abandon(UNDECIDED.tooMany));
  }

  /** `release` gives back the memory of large operations, and is null for small ones. */
  #decide(request: Intercepted, user: string | null, release: (() => void) | null): void {
    const { description, caller } = request;
    const { name } = description;
    const large = release === null ? null : new LargeOperations(description, this.#options.clock, release);
    const settle = (): void => {
      this.#forget(abandon);
      large?.releaseWithin(DECISION_MS);
    };
    const stop = (why: ErrorReply): Error => {
      settle();
      this.#isolated(() => request.stop(why));
      return new RequestError(why);
    };
    const abandon = (why: ErrorReply): void => chain.abandon(() => stop(why));
    const chain = new InterceptorChain<Result>({
      proceed: () => {
        // Access control was turned on after the interceptors saw the request without a user, so their decision no
        // longer applies.
        if (user === null && this.#service.privileges.guard.isOn) throw stop(UNDECIDED.outdated);
        if (description.hasLeasedKeys && hasUnseenKey(call, description.build()))
          throw stop(UNDECIDED.leaseGrew);
        settle();
        const reply = new Promise<Reply>((report) => this.#isolated(() => request.proceed(report)));
        return reply.then(
          (given) => resultOf(given, description),
          (error: unknown) => {
            // Report the error here, because the chain of interceptors would otherwise hide a fault of the service
            // itself.
            this.#options.onWarning({
              component: 'server',
              code: 'internal',
              message: 'a request failed',
              error,
            });
            throw error;
          },
        );
      },
      refuse: (message) => stop(refusal('refused', message.slice(0, MAX_MESSAGE))),
      fail: (cause) => {
        const error = stop(FAILED);
        this.#warn(`an interceptor failed, so a request (${name}) was refused`, cause);
        return error;
      },
      onLateError: (error) =>
        this.#warn(`an interceptor threw too late to affect a request (${name})`, error),
    });
    const call = callOf(description, large ?? description.build(), caller, user, chain.refuse);
    this.#undecided.set(abandon, null);
    const returned = this.#isolated(() => chain.run(this.#options.interceptors, call));
    if (large !== null) returned.then(large.release, large.release);
    if (!this.#undecided.has(abandon)) return;
    this.#limit(request, abandon, () => {
      abandon(UNDECIDED.tooSlow);
      this.#warn(`an interceptor did not decide on a request (${name}) within ${DECISION_MS} ms`);
    });
  }

  /**
   * Runs `work` outside the `AsyncLocalStorage` context of any request. The server handles many requests in one step, so
   * a context that an interceptor sets around `next` would otherwise spread to the requests of other users.
   */
  #isolated<Value>(work: () => Value): Value {
    // Each piece of work gets a resource of its own, because `enterWith` changes the current resource.
    return this.#context.runInAsyncScope(() => new AsyncResource('seaworthy.request').runInAsyncScope(work));
  }

  #limit(request: Intercepted, abandon: Abandon, onTimeout: () => void, leftMs = DECISION_MS): void {
    const cancel = this.#options.clock.schedule(PROGRESS_MS, () => {
      if (leftMs <= PROGRESS_MS) return onTimeout();
      request.caller.output?.multiplexer?.onDelay?.();
      this.#limit(request, abandon, onTimeout, leftMs - PROGRESS_MS);
    });
    this.#undecided.set(abandon, cancel);
  }

  #warn(message: string, error?: unknown): void {
    this.#options.onWarning({ component: 'server', code: 'interceptor_failed', message, error });
  }

  #forget(abandon: Abandon): void {
    this.#undecided.get(abandon)?.();
    this.#undecided.delete(abandon);
  }
}

function resultOf(reply: Reply, { hasConditions }: Description): Result {
  if (!reply.ok) throw new RequestError(reply.refusal);
  const { revision, succeeded } = reply.answer;
  // The answer to a `get` or `delete` uses this flag to say whether the key exists, which not every API reports.
  return { revision, succeeded: succeeded || !hasConditions };
}

/**
 * Converts an error to a refusal. Membership changes and etcd's calls fail with their own kinds of error. The
 * interceptors get the store's code if such an error has it as its `reason`, and otherwise the error's own code.
 */
function refusalFor(error: unknown): ErrorReply {
  if (isRefusal(error)) return error;
  const { reason, code, message } = error as Partial<ErrorReply & { reason: ErrorReply['code'] | null }>;
  return refusal(reason ?? code ?? 'internal', message ?? 'the request failed');
}
