import { formatMs, SeaworthyError } from '../errors.ts';
import { checkTimeout, type CallOptions } from '../options.ts';
import { callAborted } from '../system/timeouts.ts';
import { onAbort } from '../util/abort.ts';
import { encodeTransaction, isReadOnly, type Answer, type Transaction } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import { keysOfTransaction } from './interception.ts';

/**
 * The time limit and the signal that all steps of one transaction function share. If the caller gives `timeoutMs`, it
 * bounds the whole call. The client's default timeout is meant for requests, so it bounds each request and the retries,
 * but not the function.
 */
export class TransactionDeadline {
  /** How often the function has conflicted; the timeout's message reports it. */
  conflicts = 0;
  readonly signal: AbortSignal | undefined;
  readonly #backend: Backend;
  readonly #timeoutMs: number;
  #endsAt: number;
  #extensions: number;
  #isExtended = false;
  readonly #requests = new Set<Promise<unknown>>();
  readonly #boundsFunction: boolean;
  /**
   * The timeout for the requests of this attempt: the time that was left when the function last began. Undefined if the
   * client's default timeout applies unchanged.
   */
  #attemptMs: number | undefined;

  constructor(backend: Backend, options: CallOptions) {
    const { timeoutMs = backend.timeoutMs, signal } = options;
    this.#boundsFunction = options.timeoutMs !== undefined;
    this.#extensions = this.#boundsFunction ? 0 : backend.extensions;
    this.signal = signal;
    this.#backend = backend;
    this.#timeoutMs = checkTimeout(timeoutMs);
    this.#endsAt = backend.clock.monotonicNow() + timeoutMs;
  }

  get leftMs(): number {
    return this.#endsAt - this.#backend.clock.monotonicNow();
  }

  /** Returns the time that is left. Throws if there is none, or the call was aborted, or the client closed. */
  check(): number {
    const { leftMs } = this;
    if (leftMs <= 0 || this.#backend.end.aborted || this.signal?.aborted === true) throw this.#error();
    return leftMs;
  }

  /**
   * Sends a step within the time limit. Interceptors see each step as a call named `name`, because the keys are known
   * only for the steps and not for the whole transaction.
   */
  send(name: string, step: Transaction): Promise<Answer> {
    const { interception, query, transact } = this.#backend;
    const send = isReadOnly(step) ? query : transact;
    const request = (): Promise<Answer> => this.#request((options) => send(encodeTransaction(step), options));
    return interception?.run(name, keysOfTransaction(step), { signal: this.signal }, request) ?? request();
  }

  async #request(send: (options: CallOptions) => Promise<Answer>): Promise<Answer> {
    const timeoutMs = this.#boundsFunction ? this.check() : this.#attemptMs;
    const request = send({ timeoutMs, signal: this.signal });
    this.#requests.add(request);
    try {
      return await request;
    } finally {
      this.#requests.delete(request);
      // A slow transfer restarts the time limit, so that there is still time for a retry.
      if (this.#backend.isTransferring() && this.#extensions-- > 0) {
        this.#isExtended = true;
        this.#endsAt = this.#backend.clock.monotonicNow() + this.#timeoutMs;
      }
    }
  }

  /** Waits for the caller's function, but no longer than the call may take. */
  async race<Result>(run: () => Promise<Result> | Result): Promise<Result> {
    const { clock, end } = this.#backend;
    const leftMs = this.check();
    this.#attemptMs = this.conflicts === 0 || this.#isExtended ? undefined : leftMs;
    let stop = (): void => undefined;
    const stopped = new Promise<null>((resolve) => (stop = () => resolve(null)));
    const cancels = [onAbort(end, stop)];
    if (this.signal !== undefined) cancels.push(onAbort(this.signal, stop));
    if (this.#boundsFunction && leftMs !== Infinity) cancels.push(clock.schedule(leftMs, stop));
    try {
      const returned = await Promise.race([stopped, (async () => ({ result: await run() }))()]);
      if (returned !== null) return returned.result;
      // Open requests time out at the same moment, and their errors, such as `unavailable`, are more informative.
      await Promise.all(this.#requests);
      throw this.#error();
    } finally {
      for (const cancel of cancels) cancel();
    }
  }

  #error(): SeaworthyError {
    if (this.#backend.end.aborted) return new SeaworthyError('closed', 'the client is closed');
    if (this.signal?.aborted === true) return callAborted(this.signal);
    const limit = formatMs(this.#timeoutMs);
    return new SeaworthyError(
      'timeout',
      this.conflicts > 0
        ? `the transaction kept conflicting with other writes for ${limit}`
        : `the transaction's function did not return within ${limit}`,
    );
  }
}
