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

/**
 * Consecutive calls that began in the same millisecond with the same timeout. They share a timer, because with many
 * calls in flight, the garbage collector must copy everything that each of them holds.
 */
interface Cohort {
  readonly beganAt: number;
  readonly timeoutMs: number;
  /** A call that has ended is replaced by null, so that the others do not keep its command and result alive. */
  readonly calls: (Call | null)[];
  open: number;
  readonly cancel: Cancel | null;
}

interface Caller {
  readonly cohort: Cohort;
  readonly bytes: number;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

class PendingCall implements Call {
  isDone = false;
  onInterrupt: Call['onInterrupt'] = null;
  readonly caller: Caller;
  /** The call's index in its cohort. */
  readonly position: number;
  readonly #onEnd: (call: PendingCall) => void;

  constructor(caller: Caller, onEnd: (call: PendingCall) => void) {
    this.caller = caller;
    this.position = caller.cohort.calls.length;
    this.#onEnd = onEnd;
  }

  resolve(value: unknown): void {
    this.#end(this.caller.resolve, value);
  }

  reject(error: unknown): void {
    this.#end(this.caller.reject, error);
  }

  #end(settle: (value: unknown) => void, value: unknown): void {
    if (this.isDone) return;
    this.isDone = true;
    settle(value);
    this.#onEnd(this);
  }
}

/** The calls that wait on one member: their deadlines, signals and limits. */
export class PendingCalls {
  readonly #clock: Clock;
  readonly #whyWaiting: () => string;
  /** The cohorts that have open calls, oldest first. */
  readonly #cohorts = new Set<Cohort>();
  /** All calls with the same signal share one listener, because Node warns if a signal has more than ten listeners. */
  readonly #signals = new Map<AbortSignal, { readonly calls: Set<Call>; readonly listener: () => void }>();
  #newest: Cohort | null = null;
  #count = 0;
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
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    try {
      this.#admit(bytes, signal);
      const cohort = this.#cohortOf(timeoutMs);
      const call = new PendingCall({ cohort, bytes, signal, resolve, reject }, this.#onEnd);
      cohort.calls.push(call);
      cohort.open++;
      if (signal !== undefined) this.#watch(signal, call);
      this.#count++;
      this.#bytes += bytes;
      begin(call);
    } catch (error) {
      reject(error);
    }
    return promise as Promise<Value>;
  }

  /** Refuses new calls with `refusal`. Resolves once no call is waiting, or after `limitMs`. */
  drain(refusal: ReplicaError, limitMs: number): Promise<void> {
    this.#refusal ??= refusal;
    if (this.#count === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onIdle.push(this.#clock.schedule(limitMs, resolve), resolve);
    });
  }

  /** Ends all calls, and refuses new ones. */
  close(error: ReplicaError): void {
    this.#refusal = error;
    for (const { calls } of this.#cohorts)
      for (const call of calls) if (call !== null) interrupt(call, error);
  }

  #admit(bytes: number, signal: AbortSignal | undefined): void {
    if (this.#refusal !== null) throw this.#refusal;
    if (signal?.aborted === true) throw aborted(signal);
    if (this.#count < MAX_CALLS && this.#bytes + bytes <= MAX_BYTES) return;
    throw new ReplicaError(
      'busy',
      `${this.#count} calls with ${this.#bytes} bytes are waiting, and the limits are ${MAX_CALLS} and ${MAX_BYTES}; await some before making more`,
    );
  }

  #cohortOf(timeoutMs: number): Cohort {
    const beganAt = Math.floor(this.#clock.monotonicNow());
    if (this.#newest?.beganAt === beganAt && this.#newest.timeoutMs === timeoutMs) return this.#newest;
    // If the timeout is longer than a timer can wait, the calls get no deadline.
    const cancel =
      timeoutMs > MAX_TIMER_MS ? null : this.#clock.schedule(timeoutMs, () => this.#expire(cohort));
    const cohort: Cohort = { beganAt, timeoutMs, calls: [], open: 0, cancel };
    this.#cohorts.add(cohort);
    return (this.#newest = cohort);
  }

  #expire({ calls, timeoutMs }: Cohort): void {
    const message = `no answer within ${timeoutMs} ms: ${this.#whyWaiting()}`;
    for (const call of calls) if (call !== null) interrupt(call, new ReplicaError('timeout', message));
  }

  readonly #onEnd = (call: PendingCall): void => {
    const { cohort, bytes, signal } = call.caller;
    cohort.calls[call.position] = null;
    if (--cohort.open === 0) {
      cohort.cancel?.();
      this.#cohorts.delete(cohort);
      if (cohort === this.#newest) this.#newest = null;
    }
    if (signal !== undefined) this.#unwatch(signal, call);
    this.#bytes -= bytes;
    if (--this.#count === 0) for (const run of this.#onIdle.splice(0)) run();
  };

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
