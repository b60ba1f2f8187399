/** Runs `work(0)` to `work(count - 1)`, `width` at a time. After a failure, no further calls are started. */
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

/**
 * Like {@link inParallel}, but for the numbers from `from` up to, but not including, `to`. `work` receives them in
 * arrays of up to `size` numbers.
 */
export function inBatches(
  { from = 0, to, size, width }: { from?: number; to: number; size: number; width: number },
  work: (numbers: number[]) => unknown,
): Promise<void> {
  return inParallel(Math.ceil((to - from) / size), width, (batch) => {
    const first = from + batch * size;
    return work(Array.from({ length: Math.min(size, to - first) }, (_, at) => first + at));
  });
}
