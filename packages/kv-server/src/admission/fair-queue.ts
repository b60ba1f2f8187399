/** Who waits: the address of a client, and the user that it claims to be. */
export type Requester = readonly [address: string, user: string];

/** A bounded queue that serves addresses in turn, and the users of an address in turn, so that no party delays the others by much. */
export class FairQueue<Item> {
  readonly #capacity: number;
  /** A `Map` iterates in order of insertion, which thereby is the order of the turns. No map or list in it is empty. */
  readonly #byAddress = new Map<string, Map<string, Item[]>>();
  #size = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Adds an item. Where the queue is full, returns the one that has to go: the newest of the party that has the most. */
  add([address, user]: Requester, item: Item): Item | undefined {
    const byUser = this.#byAddress.get(address) ?? new Map<string, Item[]>();
    this.#byAddress.set(address, byUser.set(user, [...(byUser.get(user) ?? []), item]));
    return ++this.#size > this.#capacity ? this.#drop() : undefined;
  }

  /** Removes the item whose turn it is. */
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

/** Of several that are as large, the last one. */
function largest<Value>(map: ReadonlyMap<string, Value>, sizeOf: (value: Value) => number): [string, Value] {
  return [...map].reduce((best, next) => (sizeOf(next[1]) >= sizeOf(best[1]) ? next : best));
}
