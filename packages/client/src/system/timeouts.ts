import { forCaller, formatMs, messageOf, SeaworthyError } from '../errors.ts';
import { linkSignals } from '../util/abort.ts';
import type { Endpoint } from './endpoint.ts';
import type { Cancel, ClientClock } from './ports.ts';

/** The time limit of one request. */
export interface TimeLimit {
  readonly clock: ClientClock;
  /** Infinity for no limit. */
  readonly timeoutMs: number;
  /** Any of them ends the wait. */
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
  const controller = new AbortController();
  const late = new SeaworthyError('unavailable', `${endpoint} did not answer within ${formatMs(timeoutMs)}`);
  const cancel =
    timeoutMs === Infinity
      ? () => undefined
      : clock.schedule(timeoutMs, () => {
          controller.abort(late);
        });
  const { signal, unlink } = linkSignals(controller.signal, ...signals);
  try {
    return await untilAborted(request(signal), signal);
  } catch (error) {
    if (error instanceof SeaworthyError) throw forCaller(error);
    throw new SeaworthyError('unavailable', `${endpoint}: ${messageOf(error)}`, { cause: error });
  } finally {
    cancel();
    unlink();
  }
}

/** The error for a call whose signal was aborted. */
export function abortedBy(signal: AbortSignal): SeaworthyError {
  const reason: unknown = signal.reason;
  if (reason instanceof SeaworthyError) return reason;
  return new SeaworthyError('aborted', 'the call was aborted', { cause: reason });
}

/** Waits for `ms` milliseconds. Rejects as soon as a signal is aborted. */
export async function pause(
  clock: ClientClock,
  ms: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  const { signal, unlink } = linkSignals(...signals);
  let cancel: Cancel | undefined;
  const passed = new Promise<void>((resolve) => {
    cancel = clock.schedule(ms, resolve);
  });
  try {
    await untilAborted(passed, signal);
  } finally {
    cancel?.();
    unlink();
  }
}

/** Does not rely on `work` to heed the signal. */
async function untilAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return await new Promise<Result>((resolve, reject) => {
    const onAbort = (): void => {
      reject(abortedBy(signal));
    };
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    void work.then(resolve, reject).finally(() => {
      signal.removeEventListener('abort', onAbort);
    });
  });
}
