/** Waits until another piece of so many bytes may be worked on. */
export type Throttle = (bytes: number) => Promise<void>;

/** Work that may take long. Wherever others may have their turn, it yields how many bytes it has dealt with since. */
export type Work<Result> = Generator<number, Result, undefined>;

export async function runInSteps<Result>(work: Work<Result>, throttle: Throttle): Promise<Result> {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    await throttle(step.value);
  }
}
