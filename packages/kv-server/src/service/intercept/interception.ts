/*
 * Runs requests through a server's interceptors. This module authenticates the caller, shows the request to the
 * interceptors, and limits the wait for their decision. The answer to an allowed request goes straight to the client.
 * The interceptors are only notified of the answer, so they can neither delay nor alter it.
 */
import { InterceptorChain, isRefusalRetryable, type ErrorReply, type Reply } from '@seaworthy/client/wire';
import type { Cancel, Clock } from '@seaworthy/core';
import type { Warning } from '@seaworthy/replica/internal';

import type { ReplyCallback } from '../../util/reply-callback.ts';
import type { Caller } from '../auth/caller.ts';
import { NO_ANSWER, type Privileges } from '../auth/privileges.ts';
import { isRefusal, refusal } from '../refusals.ts';
import type { ServerCall, ServerInterceptor } from './interceptor.ts';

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

/** Clients get no details of a fault: the error's text may quote data that they may not read. */
const FAILED = refusal('refused', 'an interceptor failed; see the log of the server');
const TOO_SLOW = refusal('refused', `an interceptor did not decide within ${DECISION_MS} ms`);
const STOPPING = refusal('shutting_down', 'this server is stopping');
const TURNED_ON = refusal('busy', 'access control was turned on a moment ago; try again');

type Abandon = (why: ErrorReply) => void;
type Result = Awaited<ReturnType<Parameters<ServerInterceptor>[1]>>;

/** A request that the interceptors have yet to decide on. Exactly one of `proceed` and `stop` is called. */
export interface Intercepted extends Pick<ServerCall, 'name' | 'operations' | 'subject'> {
  readonly caller: Caller;
  /** Whether the request needs no leader. */
  readonly isLocal: boolean;
  /** Carries out the request, and passes its reply to `report`. */
  readonly proceed: (report: ReplyCallback) => void;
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

export class Interception {
  readonly #options: InterceptionOptions;
  readonly #privileges: Privileges;
  readonly #count: (why: ErrorReply) => void;
  /**
   * The requests that the interceptors have not decided on yet. The function that fails a request is mapped to the
   * function that cancels its timer.
   */
  readonly #undecided = new Map<Abandon, Cancel | null>();
  #isStopped = false;

  /** `count` receives the refusals of administrative requests. */
  constructor(options: InterceptionOptions, privileges: Privileges, count: (why: ErrorReply) => void) {
    this.#options = options;
    this.#privileges = privileges;
    this.#count = count;
  }

  /**
   * Runs a request through the interceptors. The decision is synchronous if the authentication and all interceptors are
   * synchronous.
   */
  run(request: Intercepted): void {
    const { guard } = this.#privileges;
    const authenticate = (onDenied: (why: ErrorReply) => void): void =>
      guard.authenticate(request.caller, (why, sender) =>
        why === null ? this.#decide(request, sender?.user ?? null) : onDenied(why),
      );
    authenticate((why) => {
      if (request.isLocal || isRefusalRetryable(why)) return request.stop(why);
      // Catch up and try again before denying, because a denial is final, and this node may not know a new password
      // yet.
      void this.#privileges.catchUp().then(() => authenticate(request.stop), request.stop);
    });
  }

  /**
   * Like {@link run}, but for a request that is not a store command. Rejects with an `ErrorReply` if `act` is not
   * called.
   */
  async around<Value>(
    request: Omit<Intercepted, 'proceed' | 'stop'>,
    act: () => Promise<Value>,
  ): Promise<Value> {
    return await new Promise((resolve, reject) =>
      this.run({
        ...request,
        proceed: (report) => {
          const done = new Promise<Value>((settle) => settle(act()));
          done.then(
            () => report({ ok: true, answer: NO_ANSWER }),
            (error: unknown) => report({ ok: false, refusal: refusalFor(error) }),
          );
          resolve(done);
        },
        stop: (why) => {
          this.#count(why);
          this.#privileges.noteRefused(request.caller, request.name, request.subject ?? '', why);
          // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- each API maps refusals to its own errors
          reject(why);
        },
      }),
    );
  }

  /** Fails the requests that are waiting for interceptors, so that the interceptors cannot delay the server's stop. */
  stop(): void {
    this.#isStopped = true;
    for (const fail of [...this.#undecided.keys()]) fail(STOPPING);
  }

  #decide(request: Intercepted, user: string | null): void {
    if (this.#isStopped) return request.stop(STOPPING);
    const { name, operations, subject, caller } = request;
    const stop = (why: ErrorReply): Error => {
      this.#forget(abandon);
      request.stop(why);
      return new RequestError(why);
    };
    const abandon = (why: ErrorReply): void => chain.abandon(() => stop(why));
    const chain = new InterceptorChain<Result>({
      proceed: () => {
        // Access control was turned on after the interceptors saw the request without a user, so their decision no
        // longer applies.
        if (user === null && this.#privileges.guard.isOn) throw stop(TURNED_ON);
        this.#forget(abandon);
        return new Promise<Reply>((report) => request.proceed(report)).then(resultOf, (error: unknown) => {
          // Report the error here, because the chain of interceptors would otherwise hide a fault of the service
          // itself.
          this.#options.onWarning({
            component: 'server',
            code: 'internal',
            message: 'a request failed',
            error,
          });
          throw error;
        });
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
    const call: ServerCall = {
      name,
      keys: Object.freeze(operations.flatMap(({ key }) => key ?? [])),
      operations: Object.freeze(operations),
      ...(subject === undefined || subject === '' ? {} : { subject }),
      caller: Object.freeze({ user, from: caller.from, api: caller.door }),
      refuse: chain.refuse,
    };
    this.#undecided.set(abandon, null);
    void chain.run(this.#options.interceptors, Object.freeze(call));
    if (this.#undecided.has(abandon)) this.#limit(request, abandon, DECISION_MS);
  }

  #limit(request: Intercepted, abandon: Abandon, leftMs: number): void {
    const cancel = this.#options.clock.schedule(PROGRESS_MS, () => {
      if (leftMs > PROGRESS_MS) {
        request.caller.output?.multiplexer?.onDelay?.();
        return this.#limit(request, abandon, leftMs - PROGRESS_MS);
      }
      abandon(TOO_SLOW);
      this.#warn(`${TOO_SLOW.message}, so a request (${request.name}) was refused`);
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

function resultOf(reply: Reply): Result {
  if (!reply.ok) throw new RequestError(reply.refusal);
  return { revision: reply.answer.revision };
}

/**
 * Converts an error to a refusal. Membership changes fail with their own kinds of error, whose code is passed to the
 * interceptors unchanged.
 */
function refusalFor(error: unknown): ErrorReply {
  if (isRefusal(error)) return error;
  const { code = 'internal', message = 'the request failed' } = error as Partial<ErrorReply>;
  return refusal(code, message);
}
