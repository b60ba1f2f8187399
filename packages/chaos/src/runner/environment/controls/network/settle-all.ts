/**
 * Like `Promise.all`, but waits for all promises before it rejects, so that no change is still in progress when the
 * next one begins.
 */
export async function settleAll(work: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(work);
  await Promise.all(work);
}
