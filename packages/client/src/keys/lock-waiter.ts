import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { compareBytes } from '../util/byte-strings.ts';
import { bodyOf } from './backend.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import type { Holder } from './lock-key.ts';
import { describeQueue, endAfter, isEntry, oldestOf, pageOf, spanOf, untilChanged } from './lock-queue.ts';
import type { LockQueue, Span } from './lock-queue.ts';
import { toTransactionResult, type TransactionResult } from './transaction-results.ts';

/** Within one search, each page is this many times as long as the previous page. */
const PAGE_GROWTH = 8;
const MAX_PAGE_KEYS = 4_096;

/** Whether a client that joined the queue now would be a holder at once. */
export async function hasRoom(queue: LockQueue, rest: () => CallOptions): Promise<boolean> {
  return await new Waiter(queue, null, [spanOf(queue)]).isAdmitted(rest);
}

/**
 * Adds a key to a queue. The same transaction finds the span of the existing keys that sort after the new key although
 * they are older.
 */
export async function enqueue(
  queue: LockQueue,
  lease: number,
  value: Bytes,
  options: CallOptions,
): Promise<{ readonly own: Holder; readonly waiter: Waiter }> {
  const { backend, encoding, name } = queue;
  const key = `${name}/${lease.toString(16).padStart(14, '0')}`;
  const { from, to } = spanOf(queue);
  const read = { get: { from: key, to }, limit: 1, want: 'keys' } as const;
  const then = [read, { ...read, reverse: true }, { put: key, value, lease }];
  const answer = await backend.transact(bodyOf({ then }, encoding), options);
  const { results, revision } = toTransactionResult(answer, encoding.scope.length);
  const [first, last] = results.flatMap((part) => pageOf(part).items);
  const after = first && last ? [{ from: first.keyBytes, to: endAfter(last) }] : [];
  const own = { key, token: revision, lease };
  return { own, waiter: new Waiter(queue, own, [{ from, to: key }, ...after]) };
}

/**
 * One waiter's view of its queue. The waiter reads the older entries, nearest first, and stops once it has found as
 * many as there are permits. It watches only those entries, so its cost does not depend on the length of the queue.
 *
 * Invariant: every older entry is in `#ahead` or in `#unread`. No new key can be older than the waiter's key, so
 * nothing is read twice.
 */
class Waiter {
  readonly #queue: LockQueue;
  /** The waiter's own key. Null for a client that only inspects the queue; every entry then counts as ahead of it. */
  readonly #own: Holder | null;
  readonly #spans: readonly Span[];
  readonly #permits: number;
  readonly #ahead = new Map<string, KeyValue>();
  #unread: Span[];
  /** All entries of `#ahead` still existed at this revision. */
  #revision = 0;
  #mayCompare = true;

  constructor(queue: LockQueue, own: Holder | null, spans: readonly Span[]) {
    this.#queue = queue;
    this.#own = own;
    this.#spans = spans;
    this.#unread = [...spans];
    this.#permits = queue.semaphore?.permits ?? 1;
  }

  /**
   * Whether the waiter has become a holder. The last read also proves that the waiter's own key still existed after the
   * entries ahead of it had left.
   */
  async isAdmitted(rest: () => CallOptions): Promise<boolean> {
    let limit = Math.max(1, this.#permits - this.#ahead.size);
    do {
      await this.#readPage(Math.min(limit, MAX_PAGE_KEYS), rest());
      limit *= PAGE_GROWTH;
    } while (this.#unread.length > 0 && !this.#isFull);
    // The oldest key decides the number of permits. A later key with a different number is about to be refused, but it
    // would be admitted if the older keys left first. So this waiter waits for such a key to leave, which ensures that
    // all holders use the same number.
    const { semaphore } = this.#queue;
    const oldest = oldestOf([...this.#ahead.values()]);
    if (semaphore && oldest && oldest.text !== semaphore.value) throw semaphore.mismatch(oldest.text);
    return this.#ahead.size < this.#permits && this.#allAgree;
  }

  /**
   * Call this after `isAdmitted` has returned false. Resolves when the answer may have changed, or when the signal is
   * aborted.
   */
  async untilAdvanced(signal: AbortSignal): Promise<void> {
    const { backend, encoding } = this.#queue;
    const known = [...this.#ahead.values()].sort((a, b) => compareBytes(a.keyBytes, b.keyBytes));
    const [first, last] = [known[0], known.at(-1)] as [KeyValue, KeyValue];
    const keys = first === last ? { key: first.keyBytes } : { from: first.keyBytes, to: endAfter(last) };
    const options = { ...keys, since: this.#revision + 1, signal };
    const hasAdvanced = await untilChanged(backend, encoding, options, ({ revision, events }) => {
      this.#revision = revision;
      for (const event of events)
        if (event.type === 'delete' || !isEntry(this.#queue, event)) this.#ahead.delete(event.key);
      return this.#ahead.size < known.length && !this.#isFull;
    });
    if (hasAdvanced) return;
    this.#ahead.clear();
    this.#unread = [...this.#spans];
  }

  /** Whether the entries found so far already show that the waiter must wait. */
  get #isFull(): boolean {
    return this.#ahead.size >= this.#permits && this.#allAgree;
  }

  get #allAgree(): boolean {
    const { semaphore } = this.#queue;
    if (semaphore !== undefined)
      for (const { text } of this.#ahead.values()) if (text !== semaphore.value) return false;
    return true;
  }

  async #readPage(limit: number, options: CallOptions): Promise<void> {
    const [own, span] = [this.#own, this.#unread[0]];
    const { results, revision } = await this.#query(span, limit, options);
    if (own !== null) this.#checkOwn(own, pageOf(results[0]).items[0]);
    if (this.#ahead.size === 0) this.#revision = revision;
    if (span === undefined) return;
    const { items, more } = pageOf(results[own === null ? 0 : 1]);
    for (const item of items) {
      if (this.#isFull) return;
      this.#unread[0] = { from: span.from, to: item.keyBytes };
      const isOlder = own === null || item.createRevision < own.token;
      if (isOlder && isEntry(this.#queue, item)) this.#ahead.set(item.key, item);
    }
    if (!more) this.#unread.shift();
  }

  #checkOwn({ token, lease }: Holder, stored: KeyValue | undefined): void {
    if (stored?.createRevision === token && stored.lease === lease) return;
    const message = `the lease ended, or its key was deleted, before ${describeQueue(this.#queue)} was free`;
    throw new SeaworthyError('lease_not_found', message);
  }

  /**
   * Reads the waiter's own key. Also reads the last keys of `span`, unless all keys in the span are newer than the
   * waiter's key.
   */
  async #query(span: Span | undefined, limit: number, options: CallOptions): Promise<TransactionResult> {
    const { backend, encoding, semaphore } = this.#queue;
    const own = this.#own;
    const want = semaphore === undefined ? 'keys' : 'values';
    const readOwn = own === null ? [] : [{ get: own.key, want: 'keys' } as const];
    const readBoth =
      span === undefined ? readOwn : [...readOwn, { get: span, limit, reverse: true, want } as const];
    const plan =
      own && span && this.#mayCompare
        ? {
            if: [{ of: span, createRevision: own.token, is: 'greater' } as const],
            then: readOwn,
            else: readBoth,
          }
        : { then: readBoth };
    try {
      return toTransactionResult(await backend.query(bodyOf(plan, encoding), options), encoding.scope.length);
    } catch (error) {
      if (!this.#mayCompare || !isSeaworthyError(error) || error.code !== 'transaction_too_large')
        throw error;
      // A comparison cannot be split into pages, so a span that is too large is read without the comparison.
      this.#mayCompare = false;
      return await this.#query(span, limit, options);
    }
  }
}
