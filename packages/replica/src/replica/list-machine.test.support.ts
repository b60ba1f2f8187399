/** Keeps a list of all commands, so that a lost or repeated command is visible. */
export class ListMachine {
  items: number[] = [];

  apply(item: number): number {
    return this.items.push(item);
  }

  snapshot(): number[] {
    return this.items;
  }

  restore(items: number[]): void {
    this.items = items;
  }
}
