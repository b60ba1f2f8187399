import { setMaxListeners } from 'node:events';

import { ChaosError } from '../../../errors.ts';
import { awaitWithin, GRACE_MS, MAX_TIMER_MS } from '../../../util/deadline.ts';
import { formatDuration } from '../../../util/temporal.ts';

/**
 * This is shorter than the grace period of a `withDeadline` around the call. The guard's error, which names the call,
 * therefore comes first.
 */
const CALL_GRACE_MS = GRACE_MS / 2;

export interface CallLimits {
  readonly timeoutMs: number;
  /** The signal passed to the call. Once it is aborted, the call gets only a short grace period. */
  readonly signal?: AbortSignal | undefined;
  /** Set for a query that may time out now and then, for example while a node is paused. */
  readonly isQuery?: boolean;
}

/**
 * Gives every call into a test's code a deadline, so that a hung call cannot hang the run, and records the
 * calls that make the run inconclusive.
 */
export class CallGuard {
  readonly #problems = new Map<string, string>();
  readonly #settled = new Set<string>();
  readonly #pending = new Set<() => void>();
  readonly #misuse = new AbortController();
  #isClosed = false;

  /** One sentence for each call that was wrong, or that never returned. */
  get problems(): string[] {
    return [...this.#problems.values()];
  }

  /** Aborted with the first mistake of the test. */
  get misuse(): AbortSignal {
    return this.#misuse.signal;
  }

  /**
   * Awaits `act`, which may throw synchronously or never settle. If the time runs out, it rejects with a `no_answer`
   * error that names the call.
   */
  call<Result>(name: string, limits: CallLimits, act: () => Result | Promise<Result>): Promise<Result> {
    const { signal, isQuery = false } = limits;
    const timeoutMs = Math.min(limits.timeoutMs, MAX_TIMER_MS);
    const ended = (): ChaosError => new ChaosError('interrupted', `${name}: the run has ended`);
    if (this.#isClosed) return Promise.reject(ended());
    // The same signal may be passed to a call for every node, and so get many listeners.
    if (signal !== undefined) setMaxListeners(0, signal);
    let onClose: () => void;
    const work = new Promise<Result>((resolve, reject) => {
      onClose = () => reject(ended());
      this.#pending.add(onClose);
      const settle = (): void => {
        this.#settled.add(name);
        if (isQuery) this.#problems.delete(name);
      };
      void (async () => await act())().finally(settle).then(resolve, reject);
    });
    const onExpiry = (reason: 'timeout' | 'abort'): never => {
      const how =
        reason === 'timeout' ? `within ${formatDuration(timeoutMs)}` : 'after its signal was aborted';
      const text = `${name} did not return ${how}`;
      if (!isQuery || !this.#settled.has(name)) this.#problems.set(name, text);
      throw new ChaosError('no_answer', text);
    };
    return awaitWithin(work, { timeoutMs, signal, graceMs: CALL_GRACE_MS, onExpiry }).finally(() =>
      this.#pending.delete(onClose),
    );
  }

  /** Records that a call returned an invalid value, and returns the error to throw. */
  reportMisuse(name: string, what: string): ChaosError {
    const error = new ChaosError('bad_arguments', `a mistake in the test: ${name} ${what}`);
    this.#problems.set(`result of ${name}`, error.message);
    this.#misuse.abort(error);
    return error;
  }

  /** Rejects the pending calls and all later ones, so that an abandoned nemesis cannot start a node after the run. */
  close(): void {
    this.#isClosed = true;
    for (const end of [...this.#pending]) end();
  }
}
