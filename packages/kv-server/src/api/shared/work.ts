/** Resolves when the caller may process another `bytes` bytes. */
export type Throttle = (bytes: number) => Promise<void>;

/**
 * A long computation, split into steps so that it does not block the event loop. Each `yield` is a point at which the
 * computation may be suspended, and yields the number of bytes processed since the previous `yield`.
 */
export type Work<Result> = Generator<number, Result, undefined>;

export async function runInSteps<Result>(work: Work<Result>, throttle: Throttle): Promise<Result> {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    await throttle(step.value);
  }
}

/**
 * Wraps a throttle so that its wait also ends when `signal` is aborted. The answer for a disconnected client then does
 * not stay in memory until its turn comes.
 */
export function abortable(throttle: Throttle, signal: AbortSignal): Throttle {
  return (bytes) =>
    new Promise((resolve) => {
      const done = (): void => {
        signal.removeEventListener('abort', done);
        resolve();
      };
      if (signal.aborted) return resolve();
      signal.addEventListener('abort', done);
      void throttle(bytes).then(done);
    });
}
