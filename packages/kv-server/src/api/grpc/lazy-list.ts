/** A long list whose items are created on demand. Reading an item twice must give equal results. */
export class LazyList<Item> {
  readonly length: number;
  readonly at: (index: number) => Item;

  constructor(length: number, at: (index: number) => Item) {
    this.length = length;
    this.at = at;
  }

  slice(from = 0, to: number = this.length): Item[] {
    const items: Item[] = [];
    for (let index = from; index < Math.min(to, this.length); index++) items.push(this.at(index));
    return items;
  }
}

export type List<Item> = readonly Item[] | LazyList<Item>;
