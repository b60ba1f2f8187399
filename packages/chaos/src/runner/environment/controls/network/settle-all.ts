/** As `Promise.all`, but it waits for all before it rejects, so that no change is still under way when the next begins. */
export async function settleAll(work: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(work);
  await Promise.all(work);
}
