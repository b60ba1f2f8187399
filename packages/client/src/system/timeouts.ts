import { messageOf, SeaworthyError } from '../errors.ts';
import { linkSignals } from '../util/abort.ts';
import type { Endpoint } from './endpoint.ts';
import type { Cancel, ClientClock } from './ports.ts';

/** How long a server may take to answer. */
export interface TimeLimit {
  readonly clock: ClientClock;
  /** Infinity for no limit. */
  readonly timeoutMs: number;
  /** Any of them ends the wait. */
  readonly signals: readonly (AbortSignal | undefined)[];
}

/**
 * What a server answers to `ask`. Rejects with `unavailable` if that fails or takes too long, and with `aborted` when a
 * signal is, or with the {@link SeaworthyError} that the signal was aborted with.
 */
export async function withTimeout<Result>(
  endpoint: Endpoint,
  { clock, timeoutMs, signals }: TimeLimit,
  request: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const aborted = signals.find((signal) => signal?.aborted);
  if (aborted !== undefined) throw abortedBy(aborted);
  const controller = new AbortController();
  const late = new SeaworthyError('unavailable', `${endpoint} did not answer within ${timeoutMs} ms`);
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
    if (error instanceof SeaworthyError) throw error;
    throw new SeaworthyError('unavailable', `${endpoint}: ${messageOf(error)}`, { cause: error });
  } finally {
    cancel();
    unlink();
  }
}

/** What a call fails with whose signal was aborted. */
export function abortedBy(signal: AbortSignal): SeaworthyError {
  const reason: unknown = signal.reason;
  if (reason instanceof SeaworthyError) return reason;
  return new SeaworthyError('aborted', 'the call was aborted', { cause: reason });
}

/** Lets `ms` milliseconds pass. Rejects as soon as a signal is aborted. */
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
