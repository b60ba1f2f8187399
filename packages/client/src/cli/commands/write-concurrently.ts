/** The maximum number of concurrent writes. */
const MAX_IN_FLIGHT = 512;
const MAX_BYTES_IN_FLIGHT = 8 * 1_048_576;

interface Failure<Item> {
  readonly item: Item;
  readonly error: unknown;
}

/**
 * Calls `write` for each item, in batches of concurrent calls. Stops after a batch in which a write has failed, and
 * returns the first failure; null if there was none. No write is pending when it returns.
 */
export async function writeConcurrently<Item extends { readonly key: Buffer; readonly value?: Buffer }>(
  items: Iterable<Item>,
  write: (item: Item) => Promise<void>,
): Promise<Failure<Item> | null> {
  const pending = new Map<string, Promise<void>>();
  let pendingBytes = 0;
  let failure = null as Failure<Item> | null;
  for (const item of items) {
    const name = item.key.toString('latin1');
    // Concurrent writes may be reordered, so a repeated key waits for the earlier write.
    if (pending.has(name) || pending.size >= MAX_IN_FLIGHT || pendingBytes >= MAX_BYTES_IN_FLIGHT) {
      await Promise.all(pending.values());
      if (failure !== null) return failure;
      pending.clear();
      pendingBytes = 0;
    }
    pendingBytes += item.key.length + (item.value?.length ?? 0);
    pending.set(
      name,
      write(item).catch((error: unknown) => void (failure ??= { item, error })),
    );
  }
  await Promise.all(pending.values());
  return failure;
}
