/*
 * The chain of interceptors that the client and the server share. Interceptors decide only whether a call begins. Once
 * the last interceptor has called `next`, the call's own result or error is final, so no interceptor can falsify an
 * answer.
 */

/** What a chain needs from the call that it wraps. */
interface ChainHost<Result> {
  /** Begins the call. It runs at most once, and synchronously if every interceptor calls `next` synchronously. */
  readonly proceed: () => Promise<Result>;
  /** Returns the error for a call that an interceptor has refused. The call will never begin. */
  readonly refuse: (message: string) => Error;
  /** Returns the error for a call whose interceptor has failed. The call will never begin. */
  readonly fail: (cause: unknown) => Error;
  /** Receives an error that an interceptor throws when it is too late to stop the call. */
  readonly onLateError: (error: unknown) => void;
}

type Interceptor<Call, Result> = (call: Call, next: () => Promise<Result>) => unknown;

/** @internal One call on its way through the interceptors. */
export class InterceptorChain<Result> {
  readonly #host: ChainHost<Result>;
  readonly #outcome: Promise<Result>;
  readonly #abandoned: Promise<void>;
  #decide!: (outcome: Promise<Result>) => void;
  #stopWaiting!: () => void;
  #isDecided = false;

  constructor(host: ChainHost<Result>) {
    this.#host = host;
    this.#outcome = handled(new Promise((resolve) => (this.#decide = resolve)));
    this.#abandoned = new Promise((resolve) => (this.#stopWaiting = resolve));
  }

  /** The outcome of the call, whether or not the interceptors have returned. */
  get outcome(): Promise<Result> {
    return this.#outcome;
  }

  /** Returns the outcome of the call, once the interceptors have returned or were abandoned. */
  run<Call>(interceptors: readonly Interceptor<Call, Result>[], call: Call, index = 0): Promise<Result> {
    if (this.#isDecided) return this.#outcome;
    const interceptor = interceptors[index];
    if (interceptor === undefined) {
      this.#isDecided = true;
      this.#decide(new Promise((resolve) => resolve(this.#host.proceed())));
      return this.#outcome;
    }
    let hasCalledNext = false;
    const next = (): Promise<Result> => {
      if (hasCalledNext) return handled(Promise.reject(new Error('next() was called twice')));
      hasCalledNext = true;
      return this.run(interceptors, call, index + 1);
    };
    const invoke = async (): Promise<void> => {
      try {
        await interceptor(call, next);
        if (!hasCalledNext && !this.#isDecided) throw new Error('it returned without calling next()');
      } catch (error) {
        this.#onThrown(error);
      }
    };
    return handled(Promise.race([invoke(), this.#abandoned]).then(() => this.#outcome));
  }

  /** Refuses the call for good, even if the interceptor catches the error that this throws. */
  readonly refuse = (message: string): never => {
    if (this.#isDecided) throw new Error('refuse() was called after the call had begun or failed');
    throw this.#stop(() => this.#host.refuse(String(message)));
  };

  /** Stops waiting for the interceptors. A call that has not begun fails with the error that `errorOf` returns. */
  abandon(errorOf: () => Error): void {
    if (!this.#isDecided) this.#stop(errorOf);
    this.#stopWaiting();
  }

  #stop(errorOf: () => Error): Error {
    this.#isDecided = true;
    const error = errorOf();
    this.#decide(handled(Promise.reject(error)));
    return error;
  }

  #onThrown(thrown: unknown): void {
    if (!this.#isDecided) return void this.#stop(() => this.#host.fail(thrown));
    // Most interceptors rethrow the call's own error, which does not count as a failure of the interceptor.
    this.#outcome.then(
      () => this.#host.onLateError(thrown),
      (error: unknown) => error === thrown || this.#host.onLateError(thrown),
    );
  }
}

/**
 * An interceptor may ignore the promise that `next` returns. An unhandled rejection of that promise must not end the
 * process.
 */
function handled<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}
