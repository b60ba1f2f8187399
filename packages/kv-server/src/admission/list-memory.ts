// etcd's API returns a range as one message, however many keys it has. Such an answer, a _list_, keeps 8 bytes for each
// of its keys, as a reference to the store's record, and is encoded as the client reads. A sorted list with a limit
// drops the keys beyond its limit while it scans, and a filtered list counts its matches first. The memory therefore
// follows the answer and not the range. All of this happens on the node that answers, after the transaction has been
// applied.
//
// A call takes that memory from `ListMemory` before it builds a list, and keeps it until the client has read the
// answer. If the budget is spent, the call waits for its turn. A read drops everything meanwhile, and starts over in
// its turn. A transaction that has written cannot start over, so it waits with the history pinned. Calls that need at
// most 1 MiB have a budget of their own and overtake the others. A client that does not read its list while others wait
// is dropped.
import type { Headroom } from './headroom.ts';
import { Semaphore } from './semaphore.ts';

/** The share of the usable memory for lists. It has room for sorting all keys of a store that is at its quota. */
const LISTS_SHARE = 1 / 8;
/** A call whose lists take no more than this may overtake the calls that wait, and is never refused. */
const SMALL_BYTES = 1_048_576;
/** Small calls have this share to themselves, so that large calls cannot shut them out. */
const SMALL_SHARE = 1 / 16;

/**
 * The memory budget for lists, which are long answers that are kept until their clients have read them. A call takes
 * memory before it builds a list. If the budget is spent, the call waits for its turn.
 *
 * A transaction learns the size of its lists only one after another, so calls that waited for bytes while holding
 * others could deadlock. A call therefore waits for the exclusive right to grow. That right is granted once the lists
 * that are being sent, which need no more memory to finish, fit into the budget.
 */
export class ListMemory {
  /** The memory of all lists. */
  heldBytes = 0;
  /** The part of `heldBytes` whose lists are complete and are being sent. */
  sendingBytes = 0;
  /** The part of `heldBytes` that belongs to small calls. */
  smallBytes = 0;
  readonly turns: Semaphore = new Semaphore((growing) => growing === 0 && !this.isFull);
  readonly #headroom: Pick<Headroom, 'usableBytes'>;
  readonly #isExhausted: () => boolean;

  constructor(headroom: Pick<Headroom, 'usableBytes'>, isExhausted: () => boolean) {
    this.#headroom = headroom;
    this.#isExhausted = isExhausted;
  }

  get #maxBytes(): number {
    return this.#headroom.usableBytes * LISTS_SHARE;
  }

  /** Whether the next turn begins only when a client has read its list. */
  get isFull(): boolean {
    return this.sendingBytes >= this.#maxBytes || (this.sendingBytes > SMALL_BYTES && this.#isExhausted());
  }

  /** Whether a call may grow by `bytes` to `total` without waiting for its turn. */
  hasRoom(bytes: number, total: number): boolean {
    if (total <= SMALL_BYTES) return this.smallBytes + bytes <= this.#headroom.usableBytes * SMALL_SHARE;
    return this.turns.waiting === 0 && this.heldBytes + bytes <= this.#maxBytes && !this.#isExhausted();
  }

  /** Whether a call may take `total` bytes in its turn. */
  allows(total: number): boolean {
    return total <= SMALL_BYTES || (total <= this.#maxBytes && !this.#isExhausted());
  }

  /** Whether no amount of waiting would make room for `total` bytes. */
  isBeyondBudget(total: number): boolean {
    return total > Math.max(SMALL_BYTES, this.#maxBytes);
  }
}

/** The memory of one call's lists. */
export class ListReservation {
  readonly #memory: ListMemory;
  #bytes = 0;
  #state: 'building' | 'in turn' | 'sending' | 'closed' = 'building';

  constructor(memory: ListMemory) {
    this.#memory = memory;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether other calls are waiting for the client to read this call's lists. */
  get delaysOthers(): boolean {
    return this.#state === 'sending' && this.#memory.turns.waiting > 0 && this.#memory.isFull;
  }

  /** Takes `bytes`, or tells why not. After {@link waitForTurn}, the result is never `wait`. */
  take(bytes: number): 'taken' | 'wait' | 'refused' {
    const memory = this.#memory;
    const total = this.#bytes + bytes;
    if (this.#state === 'in turn' ? !memory.allows(total) : memory.isBeyondBudget(total)) return 'refused';
    if (this.#state !== 'in turn' && !memory.hasRoom(bytes, total)) return 'wait';
    this.#add(bytes);
    return 'taken';
  }

  give(bytes: number): void {
    this.#add(-bytes);
  }

  async waitForTurn(): Promise<void> {
    await this.#memory.turns.acquire(1);
    if (this.#state === 'closed') this.#memory.turns.release(1);
    else this.#state = 'in turn';
  }

  /** Ends the call's turn. The memory stays taken until {@link close}. */
  beginSending(): void {
    this.#memory.sendingBytes += this.#bytes;
    this.#enter('sending');
  }

  /** Safe to call twice. */
  close(): void {
    if (this.#state === 'sending') this.#memory.sendingBytes -= this.#bytes;
    this.#add(-this.#bytes);
    this.#enter('closed');
  }

  #enter(state: 'sending' | 'closed'): void {
    const hadTurn = this.#state === 'in turn';
    this.#state = state;
    this.#memory.turns.release(hadTurn ? 1 : 0);
  }

  #add(bytes: number): void {
    if (this.#bytes + bytes < 0) throw new RangeError('a call gave back more memory than it had taken');
    const ifSmall = (total: number): number => (total <= SMALL_BYTES ? total : 0);
    this.#memory.smallBytes += ifSmall(this.#bytes + bytes) - ifSmall(this.#bytes);
    this.#bytes += bytes;
    this.#memory.heldBytes += bytes;
  }
}
