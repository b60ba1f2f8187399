/** The owner of a queued item: a client's address, and the user that the client claims to be. */
export type Requester = readonly [address: string, user: string];

/**
 * Fair queueing: a bounded queue that serves addresses round robin, and likewise the users of each address,
 * so that one requester's flood cannot starve the others.
 */
export class FairQueue<Item> {
  readonly #capacity: number;
  /**
   * The entries in the order in which they will be served. The capacity is small, so each call can afford to scan all
   * of them.
   */
  readonly #entries: { readonly address: string; readonly user: string; readonly item: Item }[] = [];

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Adds an item. If the queue is full, drops and returns the newest item of the requester that has the most items. */
  add([address, user]: Requester, item: Item): Item | undefined {
    const entries = this.#entries;
    if (entries.push({ address, user, item }) <= this.#capacity) return undefined;
    const dropped = largestGroup(largestGroup(entries, 'address'), 'user').at(-1);
    return entries.splice(
      entries.findIndex((entry) => entry === dropped),
      1,
    )[0]?.item;
  }

  /**
   * Removes the next item. The other items from the same address then move to the end of the queue, with the items of
   * the same user last.
   */
  take(): Item | undefined {
    const next = this.#entries.shift();
    const rank = ({ address, user }: { address: string; user: string }): number =>
      address !== next?.address ? 0 : user !== next.user ? 1 : 2;
    this.#entries.sort((one, other) => rank(one) - rank(other));
    return next?.item;
  }
}

/** The largest group of entries that have the same `field`. In a tie, the last such group wins. */
function largestGroup<Entry>(entries: readonly Entry[], field: keyof Entry): Entry[] {
  const groups = entries.map((entry) => entries.filter((other) => other[field] === entry[field]));
  return groups.reduce((best, next) => (next.length >= best.length ? next : best));
}
