import { pauseIn } from '@seaworthy/client/wire';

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

  /**
   * Carries out a `watch` command that pauses, resumes or ends the watch of a request. Returns false if the command is
   * meant to open a watch. A pause or resumption gets no reply, even if the watch has just ended.
   */
  control(id: number, command: Uint8Array): boolean {
    const watch = this.#open.get(id);
    const isPaused = pauseIn(command);
    if (isPaused === null) watch?.end();
    else watch?.setPaused?.(isPaused);
    return watch !== undefined || isPaused !== null;
  }

  /** Ends all watches, when the connection closes. */
  close(): void {
    for (const { end } of [...this.#open.values()]) end();
  }
}
