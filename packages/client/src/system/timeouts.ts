// The package's functions for waiting. Each wait runs on the client's clock, ends when a signal is aborted, and leaves
// no timer or listener behind. `untilAborted` bounds the wait for a promise, and `sleepUnlessAborted` is the pause
// between two attempts.
import { forCaller, formatMs, messageOf, SeaworthyError } from '../errors.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import type { Endpoint } from './endpoint.ts';
import type { Cancel, ClientClock } from './ports.ts';

/** The time limit of one request. */
export interface TimeLimit {
  readonly clock: ClientClock;
  /** Infinity for no limit. */
  readonly timeoutMs: number;
  /** Aborting any of these signals ends the wait. */
  readonly signals: readonly (AbortSignal | undefined)[];
}

/**
 * Runs `request` under a time limit. Rejects with `unavailable` if it fails or times out. If a
 * signal is aborted, rejects with `aborted`, or with the signal's reason if that is a
 * {@link SeaworthyError}.
 */
export async function withTimeout<Result>(
  endpoint: Endpoint,
  { clock, timeoutMs, signals }: TimeLimit,
  request: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const aborted = signals.find((signal) => signal?.aborted);
  if (aborted !== undefined) throw abortedBy(aborted);
  const tooLate = new SeaworthyError(
    'unavailable',
    `${endpoint} did not answer within ${formatMs(timeoutMs)}`,
  );
  const late = abortAfter(clock, timeoutMs, tooLate);
  const { signal, unlink } = linkSignals(late.signal, ...signals);
  try {
    return await untilAborted(request(signal), signal);
  } catch (error) {
    if (error instanceof SeaworthyError) throw forCaller(error);
    throw new SeaworthyError('unavailable', `${endpoint}: ${messageOf(error)}`, { cause: error });
  } finally {
    late.cancel();
    unlink();
  }
}

/** Waits for `work`, which need not heed `signal`. Rejects with {@link abortedBy} as soon as the signal is aborted. */
export function untilAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise<Result>((resolve, reject) => {
    const stop = (): void => reject(abortedBy(signal));
    if (signal.aborted) stop();
    const stopListening = signal.aborted ? undefined : onAbort(signal, stop);
    void work.then(resolve, reject).finally(stopListening);
  });
}

/**
 * Returns a signal that is aborted with `reason` after `timeoutMs`, unless `cancel` is called first. `timeoutMs` may be
 * Infinity.
 */
export function abortAfter(
  clock: ClientClock,
  timeoutMs: number,
  reason?: SeaworthyError,
): { readonly signal: AbortSignal; readonly cancel: Cancel } {
  const late = new AbortController();
  const cancel =
    timeoutMs === Infinity ? () => undefined : clock.schedule(timeoutMs, () => late.abort(reason));
  return { signal: late.signal, cancel };
}

/** The error `aborted`, whose cause is the reason of the caller's signal. */
export function callAborted(signal: AbortSignal | undefined): SeaworthyError {
  return new SeaworthyError('aborted', 'the call was aborted', { cause: signal?.reason });
}

/** The signal's reason if that is a {@link SeaworthyError}, such as `closed`, and otherwise {@link callAborted}. */
export function abortedBy(signal: AbortSignal): SeaworthyError {
  const reason: unknown = signal.reason;
  return reason instanceof SeaworthyError ? reason : callAborted(signal);
}

/** Resolves after `delayMs`, or at once when a signal is aborted. */
export function sleepUnlessAborted(
  clock: ClientClock,
  delayMs: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  if (signals.some((signal) => signal?.aborted)) return Promise.resolve();
  return new Promise((resolve) => {
    const { signal, unlink } = linkSignals(...signals);
    const done = (): void => {
      cancel();
      unlink();
      resolve();
    };
    const cancel = clock.schedule(delayMs, done);
    signal.addEventListener('abort', done, { once: true });
  });
}

/** Like {@link sleepUnlessAborted}, but rejects with {@link abortedBy} if a signal is aborted. */
export async function pause(
  clock: ClientClock,
  ms: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  const { signal, unlink } = linkSignals(...signals);
  await sleepUnlessAborted(clock, ms, signal);
  unlink();
  if (signal.aborted) throw abortedBy(signal);
}
