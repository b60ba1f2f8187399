import type { OpenWatch } from '../../service/watch/watches.ts';

/** The watches of one client that are under way, by the ids of their requests. */
export class OpenWatches {
  readonly #open = new Map<number, OpenWatch>();

  /** Calls `start`, which returns the watch, or null if it is over already. It calls `onEnd` when it is over. */
  begin(id: number, start: (onEnd: () => void) => OpenWatch | null): void {
    let isOver = false;
    const watch = start(() => {
      isOver = true;
      this.#open.delete(id);
    });
    if (watch !== null && !isOver) this.#open.set(id, watch);
  }

  /** Ends the watch of a request; says whether there is one. */
  end(id: number): boolean {
    const watch = this.#open.get(id);
    watch?.end();
    return watch !== undefined;
  }

  /** The client is gone. */
  close(): void {
    for (const { end } of [...this.#open.values()]) end();
  }
}
