import type { OpenWatch } from '../../service/watch/watches.ts';

/** The open watches of one connection, by request id. */
export class OpenWatches {
  readonly #open = new Map<number, OpenWatch>();

  /**
   * Registers the watch that `start` returns (null if it has already ended). `start` must arrange for `onEnd`
   * to be called when the watch ends.
   */
  begin(id: number, start: (onEnd: () => void) => OpenWatch | null): void {
    let isOver = false;
    const watch = start(() => {
      isOver = true;
      this.#open.delete(id);
    });
    if (watch !== null && !isOver) this.#open.set(id, watch);
  }

  /** Ends the watch of a request, and returns whether there was such a watch. */
  end(id: number): boolean {
    const watch = this.#open.get(id);
    watch?.end();
    return watch !== undefined;
  }

  /** Ends all watches, when the connection closes. */
  close(): void {
    for (const { end } of [...this.#open.values()]) end();
  }
}
