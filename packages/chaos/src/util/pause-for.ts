import { setTimeout as delay } from 'node:timers/promises';

/** Waits, or returns early once the signal is aborted. With `ref: false`, the process may exit meanwhile. */
export async function pauseFor(
  milliseconds: number,
  signal?: AbortSignal,
  { ref = true }: { readonly ref?: boolean } = {},
): Promise<void> {
  try {
    await delay(milliseconds, undefined, { signal, ref });
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
}
