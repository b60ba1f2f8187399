import type { Cancel, Clock } from '@seaworthy/core';

import { ReplicaError } from '../errors.ts';
import { MAX_TIMER_MS } from '../util/deadline.ts';
import type { CallOptions } from './types.ts';

const DEFAULT_TIMEOUT_MS = 10_000;
/** The maximum number of calls, and of bytes of commands, that may wait on one member. */
const MAX_CALLS = 100_000;
const MAX_BYTES = 64 * 1024 * 1024;

/** A call whose caller is waiting. Only the first `resolve` or `reject` has an effect. */
export interface Call {
  isDone: boolean;
  resolve(value: unknown): void;
  reject(error: unknown): void;
  /** Called when the deadline passes, the signal fires or the replica stops. Returns the error for the caller. */
  onInterrupt: ((error: ReplicaError) => ReplicaError) | null;
}

/** The calls that wait on one member: their deadlines, signals and limits. */
export class PendingCalls {
  readonly #clock: Clock;
  readonly #whyWaiting: () => string;
  readonly #calls = new Set<Call>();
  /** All calls with the same signal share one listener, because Node warns if a signal has more than ten listeners. */
  readonly #signals = new Map<AbortSignal, { readonly calls: Set<Call>; readonly listener: () => void }>();
  #bytes = 0;
  #refusal: ReplicaError | null = null;
  #onIdle: (() => void)[] = [];

  /** `whyWaiting` supplies the reason that is added to the message of a timeout. */
  constructor(clock: Clock, whyWaiting: () => string) {
    this.#clock = clock;
    this.#whyWaiting = whyWaiting;
  }

  /** Calls `begin`, unless the call is refused at once. */
  add<Value>(options: CallOptions, bytes: number, begin: (call: Call) => void): Promise<Value> {
    const { timeoutMs = DEFAULT_TIMEOUT_MS, signal } = options;
    return new Promise((resolve, reject) => {
      this.#admit(bytes, signal);
      const end = (settle: (value: never) => void, value: unknown): void => {
        if (call.isDone) return;
        call.isDone = true;
        cancel?.();
        if (signal !== undefined) this.#unwatch(signal, call);
        this.#calls.delete(call);
        this.#bytes -= bytes;
        settle(value as never);
        if (this.#calls.size === 0) for (const run of this.#onIdle.splice(0)) run();
      };
      const call: Call = {
        isDone: false,
        resolve: (value) => end(resolve, value),
        reject: (error) => end(reject, error),
        onInterrupt: null,
      };
      // If the timeout is longer than a timer can wait, the call gets no deadline.
      const cancel = timeoutMs > MAX_TIMER_MS ? null : this.#deadline(call, timeoutMs);
      if (signal !== undefined) this.#watch(signal, call);
      this.#calls.add(call);
      this.#bytes += bytes;
      begin(call);
    });
  }

  /** Refuses new calls with `refusal`. Resolves once no call is waiting, or after `limitMs`. */
  drain(refusal: ReplicaError, limitMs: number): Promise<void> {
    this.#refusal ??= refusal;
    if (this.#calls.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onIdle.push(this.#clock.schedule(limitMs, resolve), resolve);
    });
  }

  /** Ends all calls, and refuses new ones. */
  close(error: ReplicaError): void {
    this.#refusal = error;
    for (const call of this.#calls) interrupt(call, error);
  }

  #admit(bytes: number, signal: AbortSignal | undefined): void {
    if (this.#refusal !== null) throw this.#refusal;
    if (signal?.aborted === true) throw aborted(signal);
    if (this.#calls.size < MAX_CALLS && this.#bytes + bytes <= MAX_BYTES) return;
    throw new ReplicaError(
      'busy',
      `${this.#calls.size} calls with ${this.#bytes} bytes are waiting, and the limits are ${MAX_CALLS} and ${MAX_BYTES}; await some before making more`,
    );
  }

  #deadline(call: Call, timeoutMs: number): Cancel {
    return this.#clock.schedule(timeoutMs, () =>
      interrupt(call, new ReplicaError('timeout', `no answer within ${timeoutMs} ms: ${this.#whyWaiting()}`)),
    );
  }

  #watch(signal: AbortSignal, call: Call): void {
    const known = this.#signals.get(signal);
    if (known !== undefined) return void known.calls.add(call);
    const calls = new Set([call]);
    const listener = (): void => calls.forEach((each) => interrupt(each, aborted(signal)));
    this.#signals.set(signal, { calls, listener });
    signal.addEventListener('abort', listener);
  }

  #unwatch(signal: AbortSignal, call: Call): void {
    const known = this.#signals.get(signal);
    known?.calls.delete(call);
    if (known?.calls.size !== 0) return;
    this.#signals.delete(signal);
    signal.removeEventListener('abort', known.listener);
  }
}

function interrupt(call: Call, error: ReplicaError): void {
  call.reject(call.onInterrupt?.(error) ?? error);
}

function aborted(signal: AbortSignal): ReplicaError {
  return new ReplicaError('aborted', 'the call was aborted', { cause: signal.reason });
}
