/** Resolves when the caller may process another `bytes` bytes. */
export type Throttle = (bytes: number) => Promise<void>;

/**
 * A long computation, split for cooperative scheduling so that it does not block the event loop. Each `yield`
 * is a point where it may be suspended, and gives the bytes processed since the previous one.
 */
export type Work<Result> = Generator<number, Result, undefined>;

export async function runInSteps<Result>(work: Work<Result>, throttle: Throttle): Promise<Result> {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    await throttle(step.value);
  }
}

/** A throttle that also ends its wait at `signal`, so that an answer for a lost client does not stay in memory until its turn. */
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
