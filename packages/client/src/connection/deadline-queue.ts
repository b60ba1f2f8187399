import type { Cancel, ClientClock } from '../system/ports.ts';

/** What ends by itself after a time. */
export interface Expiring {
  /** How long it may take, in milliseconds; Infinity for no limit. */
  readonly timeoutMs: number;
  /** The time is over. */
  expire(): void;
}

/** The place of something that is open, between those of its line; without a line, it was taken out. */
export interface DeadlineEntry<Item> {
  readonly item: Item;
  readonly deadline: number;
  list: TimeoutList<Item> | undefined;
  previous: DeadlineEntry<Item> | undefined;
  next: DeadlineEntry<Item> | undefined;
}

/** Those with one timeout, in the order in which they were added, and so of their deadlines. */
interface TimeoutList<Item> {
  readonly timeoutMs: number;
  first: DeadlineEntry<Item> | undefined;
  last: DeadlineEntry<Item> | undefined;
  timer: Cancel | undefined;
}

/** To fail takes a while, and answers to others may come meanwhile. */
const EXPIRED_PER_TICK = 1_000;

/**
 * What is open, and ends at its deadline. Nearly all calls of a client have the same timeout, and so end in the order
 * in which they began: one timer for each timeout does for all of them. That of the usual timeout is left to run out
 * when nothing is open for the moment; {@link OpenCalls.clear} stops it.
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

  /** Its time begins now. */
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

  /** Does nothing if it was taken out before. */
  remove(entry: DeadlineEntry<Item>): void {
    const { list, previous, next } = entry;
    if (list === undefined) return;
    if (previous === undefined) list.first = next;
    else previous.next = next;
    if (next === undefined) list.last = previous;
    else next.previous = previous;
    // A place that garbage collections have moved among the old ones would else keep all that came after it.
    entry.list = undefined;
    entry.previous = undefined;
    entry.next = undefined;
    this.#size--;
    if (list.first === undefined && list !== this.#defaultList) this.#drop(list);
  }

  /** Takes all of them out. */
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

  /** Answers may wait unread where the process was busy, and it is better to know them than to give up. */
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
