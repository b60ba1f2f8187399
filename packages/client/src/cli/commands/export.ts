import type { KeyValue } from '../../keys/key-value.ts';
import { describeBytes, toJson } from '../../text/safe-text.ts';
import { callOptions, type CommandContext } from '../context.ts';
import { hintAtWildcard } from './wildcard-hint.ts';

/** Keys wait in batches of this size, so that their leases are looked up concurrently. */
const BATCH_KEYS = 512;
const BATCH_BYTES = 8 * 1_048_576;

/**
 * Prints one line per key. Each line but the last has `"more": true`, from which `import` sees that an export was cut
 * off. A closing line could not do that, because input that was not written by `export` lacks it too.
 */
export async function exportKeys(context: CommandContext, prefix: string | undefined): Promise<void> {
  const signal = context.signal();
  const printer = context.printer();
  const print = (line: object): Promise<void> =>
    printer.line(
      () => toJson(line),
      () => line,
      signal,
    );
  let last: object | undefined;
  try {
    for await (const line of linesOf(context, context.client().list({ prefix, signal, raw: true }))) {
      if (last !== undefined) await print({ ...last, more: true });
      last = line;
    }
  } catch (error) {
    // A pipeline has the exit code of `import`, which cannot see otherwise that the export has failed.
    printer.text(`${toJson({ more: true })}\n`);
    throw error;
  }
  if (last === undefined) hintAtWildcard(context, prefix);
  else await print(last);
}

async function* linesOf(context: CommandContext, items: AsyncIterable<KeyValue>): AsyncGenerator<object> {
  /** The time that each lease had left when it was first seen; 0 if it had ended. */
  const times = new Map<number, number>();
  for await (const batch of batchesOf(items)) {
    const unknown = new Set(batch.map(({ lease }) => lease).filter((id) => id !== 0 && !times.has(id)));
    await Promise.all([...unknown].map(async (id) => times.set(id, await timeLeft(context, id))));
    for (const { keyBytes, value, lease } of batch) {
      const ttlMs = times.get(lease);
      // The key has expired since the listing began.
      if (ttlMs === 0) continue;
      const expiry = ttlMs === undefined ? {} : { lease, ttlMs };
      yield { ...describeBytes('key', keyBytes), ...describeBytes('value', value), ...expiry };
    }
  }
}

async function* batchesOf(items: AsyncIterable<KeyValue>): AsyncGenerator<readonly KeyValue[]> {
  let batch: KeyValue[] = [];
  let bytes = 0;
  for await (const item of items) {
    bytes += item.value.length;
    if (batch.push(item) < BATCH_KEYS && bytes < BATCH_BYTES) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  yield batch;
}

async function timeLeft(context: CommandContext, lease: number): Promise<number> {
  const { results } = await context.client().transaction({ then: [{ lease }] }, callOptions(context));
  const [state] = results;
  if (state?.did !== 'lease') throw new Error('a question about a lease is answered with that lease');
  return state.leftMs;
}
