/** Runs `work(0)` to `work(count - 1)`, `width` at a time, and begins no more after a failure. */
export async function inParallel(
  count: number,
  width: number,
  work: (number: number) => unknown,
): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    try {
      while (next < count) await work(next++);
    } finally {
      next = count;
    }
  };
  await Promise.all(Array.from({ length: width }, worker));
}

/** As {@link inParallel}, but `work` gets arrays of up to `size` of the numbers from `from` to before `to`. */
export function inBatches(
  { from = 0, to, size, width }: { from?: number; to: number; size: number; width: number },
  work: (numbers: number[]) => unknown,
): Promise<void> {
  return inParallel(Math.ceil((to - from) / size), width, (batch) => {
    const first = from + batch * size;
    return work(Array.from({ length: Math.min(size, to - first) }, (_, at) => first + at));
  });
}
