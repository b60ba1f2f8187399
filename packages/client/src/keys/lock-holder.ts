import { isSeaworthyError, type SeaworthyErrorCode } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { bodyOf, type TransactionPlan } from './backend.ts';
import type { KeyValue } from './key-value.ts';
import { list, type ListOptions } from './list.ts';
import { endAfter, isEntry, oldestOf, pageOf, spanOf, type LockQueue, type Span } from './lock-queue.ts';
import { remainderOf } from './put-keys.ts';
import { toTransactionResult, type TransactionResult } from './transaction-results.ts';

const FIRST_PAGE_KEYS = 4;

/**
 * The key and value of a lock's holder or an election's winner; null if there is none. The holder is nearly always
 * among the first keys, so the other keys are read only if one of them may be older.
 */
export async function holderOf(whole: LockQueue, options: CallOptions): Promise<KeyValue | null> {
  const { backend, encoding } = whole;
  const rest = remainderOf(backend, options);
  // All requests share the caller's time limit.
  const queue: LockQueue = {
    ...whole,
    backend: { ...backend, query: (body) => backend.query(body, rest()) },
  };
  const span = spanOf(queue);
  const { results, revision } = await query(
    whole,
    { then: [{ get: span, limit: FIRST_PAGE_KEYS }] },
    options,
  );
  const { items, more } = pageOf(results[0]);
  let oldest = oldestOf(items.filter((item) => isEntry(queue, item)));
  const last = items.at(-1);
  if (!more || last === undefined) return oldest ?? null;

  let others: Span | null = { from: last.keyBytes, to: span.to };
  if (oldest !== undefined) {
    const confirmed = await readIfOldest(queue, oldest).catch(on('transaction_too_large', undefined));
    if (confirmed !== undefined) return confirmed;
    others = await occupiedAt(queue, others, oldest.createRevision).catch(on('compacted', others));
  }
  if (others !== null)
    for await (const item of list(queue.backend, encoding, { ...others, revision }))
      if (isEntry(queue, item) && item.createRevision < (oldest?.createRevision ?? Infinity)) oldest = item;
  return oldest ?? null;
}

/** Returns the current state of an entry, if it still exists and no key of the queue is older. */
async function readIfOldest(queue: LockQueue, entry: KeyValue): Promise<KeyValue | undefined> {
  const { keyBytes, createRevision, lease } = entry;
  const { results } = await query(queue, {
    if: [
      { of: keyBytes, createRevision, lease },
      { of: spanOf(queue), createRevision: createRevision - 1, is: 'greater' },
    ],
    then: [{ get: keyBytes }],
  });
  return pageOf(results[0]).items[0];
}

/** The part of `span` between its first and last key as of `revision`; null if the span was empty at that revision. */
async function occupiedAt(
  { backend, encoding }: LockQueue,
  span: Span,
  revision: number,
): Promise<Span | null> {
  const options: ListOptions = { ...span, revision, limit: 1, keysOnly: true };
  const { value: first } = await list(backend, encoding, options).next();
  if (first === undefined) return null;
  const { value: last = first } = await list(backend, encoding, { ...options, reverse: true }).next();
  return { from: first.keyBytes, to: endAfter(last) };
}

async function query(
  { backend, encoding }: LockQueue,
  plan: TransactionPlan,
  { timeoutMs, signal }: CallOptions = {},
): Promise<TransactionResult> {
  const answer = await backend.query(bodyOf(plan, encoding), { timeoutMs, signal });
  return toTransactionResult(answer, encoding.scope.length);
}

/** A handler that turns the error with `code` into `fallback`. */
function on<Fallback>(code: SeaworthyErrorCode, fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (isSeaworthyError(error) && error.code === code) return fallback;
    throw error;
  };
}
