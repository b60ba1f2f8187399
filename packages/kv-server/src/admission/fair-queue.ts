/** The owner of a queued item: a client's address, and the user that the client claims to be. */
export type Requester = readonly [address: string, user: string];

/**
 * Fair queueing: a bounded queue that serves addresses round robin, and likewise the users of each address,
 * so that one requester's flood cannot starve the others.
 */
export class FairQueue<Item> {
  readonly #capacity: number;
  /** The maps' insertion order is the round-robin order. No inner map or list is empty. */
  readonly #byAddress = new Map<string, Map<string, Item[]>>();
  #size = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Adds an item. If the queue is full, drops and returns the newest item of the requester with the most. */
  add([address, user]: Requester, item: Item): Item | undefined {
    const byUser = this.#byAddress.get(address) ?? new Map<string, Item[]>();
    this.#byAddress.set(address, byUser.set(user, [...(byUser.get(user) ?? []), item]));
    return ++this.#size > this.#capacity ? this.#drop() : undefined;
  }

  /** Removes the next item in round-robin order. */
  take(): Item | undefined {
    for (const [address, byUser] of this.#byAddress)
      for (const [user, items] of byUser) {
        const item = items.shift();
        this.#size--;
        byUser.delete(user);
        if (items.length > 0) byUser.set(user, items);
        this.#byAddress.delete(address);
        if (byUser.size > 0) this.#byAddress.set(address, byUser);
        return item;
      }
    return undefined;
  }

  #drop(): Item | undefined {
    const [address, byUser] = largest(this.#byAddress, (lists) => [...lists.values()].flat().length);
    const [user, items] = largest(byUser, ({ length }) => length);
    const item = items.pop();
    this.#size--;
    if (items.length === 0) byUser.delete(user);
    if (byUser.size === 0) this.#byAddress.delete(address);
    return item;
  }
}

/** The largest entry; the last one in a tie. */
function largest<Value>(map: ReadonlyMap<string, Value>, sizeOf: (value: Value) => number): [string, Value] {
  return [...map].reduce((best, next) => (sizeOf(next[1]) >= sizeOf(best[1]) ? next : best));
}
