import type { Cancel, ClientClock } from '../system/ports.ts';

/** An item with a timeout. */
export interface Expiring {
  /** The timeout in milliseconds; Infinity for no limit. */
  readonly timeoutMs: number;
  /** Called at the deadline. */
  expire(): void;
}

/** A node in a {@link TimeoutList}; `list` is undefined once the entry was removed. */
export interface DeadlineEntry<Item> {
  readonly item: Item;
  readonly deadline: number;
  list: TimeoutList<Item> | undefined;
  previous: DeadlineEntry<Item> | undefined;
  next: DeadlineEntry<Item> | undefined;
}

/** A doubly linked list of the items that have the same timeout, in insertion order and therefore in deadline order. */
interface TimeoutList<Item> {
  readonly timeoutMs: number;
  first: DeadlineEntry<Item> | undefined;
  last: DeadlineEntry<Item> | undefined;
  timer: Cancel | undefined;
}

/** Failing many calls takes time. Yielding between batches lets replies to the remaining calls arrive. */
const EXPIRED_PER_TICK = 1_000;

/**
 * Timer lists, as in Node: one list and one timer per distinct timeout instead of a timer per call.
 * Nearly all calls of a client have the same timeout, and so expire in the order in which they
 * began. The timer of the default timeout keeps running while its list is empty;
 * {@link DeadlineQueue.clear} stops it.
 */
export class DeadlineQueue<Item extends Expiring> {
  readonly #clock: ClientClock;
  readonly #defaultList: TimeoutList<Item>;
  readonly #otherLists = new Map<number, TimeoutList<Item>>();
  #size = 0;

  constructor(clock: ClientClock, defaultTimeoutMs: number) {
    this.#clock = clock;
    this.#defaultList = newList(defaultTimeoutMs);
  }

  get size(): number {
    return this.#size;
  }

  /** Adds an item and starts its timeout. */
  add(item: Item): DeadlineEntry<Item> {
    const { timeoutMs } = item;
    const list = this.#listOf(timeoutMs);
    const deadline = this.#clock.monotonicNow() + timeoutMs;
    const entry: DeadlineEntry<Item> = { item, deadline, list, previous: list.last, next: undefined };
    if (list.last === undefined) list.first = entry;
    else list.last.next = entry;
    list.last = entry;
    this.#size++;
    if (list.timer === undefined && timeoutMs !== Infinity) this.#arm(list, timeoutMs);
    return entry;
  }

  /** Does nothing if the entry was already removed. */
  remove(entry: DeadlineEntry<Item>): void {
    const { list, previous, next } = entry;
    if (list === undefined) return;
    if (previous === undefined) list.first = next;
    else previous.next = next;
    if (next === undefined) list.last = previous;
    else next.previous = previous;
    // Without this unlinking, an entry in the garbage collector's old generation would keep all later entries alive.
    entry.list = undefined;
    entry.previous = undefined;
    entry.next = undefined;
    this.#size--;
    if (list.first === undefined && list !== this.#defaultList) this.#drop(list);
  }

  /** Removes and returns all items. */
  clear(): Item[] {
    const items: Item[] = [];
    for (const list of [this.#defaultList, ...this.#otherLists.values()]) {
      for (let entry = list.first; entry !== undefined; entry = list.first) {
        items.push(entry.item);
        this.remove(entry);
      }
      list.timer?.();
    }
    return items;
  }

  #listOf(timeoutMs: number): TimeoutList<Item> {
    if (timeoutMs === this.#defaultList.timeoutMs) return this.#defaultList;
    const known = this.#otherLists.get(timeoutMs);
    if (known !== undefined) return known;
    const list = newList<Item>(timeoutMs);
    this.#otherLists.set(timeoutMs, list);
    return list;
  }

  #drop(list: TimeoutList<Item>): void {
    list.timer?.();
    this.#otherLists.delete(list.timeoutMs);
  }

  #arm(list: TimeoutList<Item>, delayMs: number): void {
    list.timer = this.#clock.schedule(delayMs, () => this.#expireSoon(list));
  }

  /**
   * Defers expiry by a tick. After a busy period, replies may be waiting unread, and they take precedence over a
   * timeout.
   */
  #expireSoon(list: TimeoutList<Item>): void {
    this.#clock.defer(() => this.#expire(list));
  }

  #expire(list: TimeoutList<Item>): void {
    const now = this.#clock.monotonicNow();
    let count = 0;
    for (let entry = list.first; entry !== undefined; entry = list.first) {
      if (entry.deadline > now) return this.#arm(list, entry.deadline - now);
      if (count++ === EXPIRED_PER_TICK) return this.#expireSoon(list);
      this.remove(entry);
      entry.item.expire();
    }
    list.timer = undefined;
  }
}

function newList<Item>(timeoutMs: number): TimeoutList<Item> {
  return { timeoutMs, first: undefined, last: undefined, timer: undefined };
}
