import { SeaworthyError, type ClientClock, type Watch } from '@seaworthy/client';

import type { KeysAnswer, WatchRevision } from '../../runner/history/keys.ts';
import { fromLibrary } from './result-mapping.ts';

/** Consumes a watch continuously and buffers its events for polling. */
export class OpenWatch {
  readonly id: string;
  readonly #watch: Watch;
  readonly #clock: Pick<ClientClock, 'schedule'>;
  readonly #end: AbortController;
  #received: WatchRevision[] = [];
  #through = 0;
  #failure: unknown;
  #hasBegun = false;
  #wake: () => void = () => undefined;

  constructor(id: string, watch: Watch, clock: Pick<ClientClock, 'schedule'>, end: AbortController) {
    this.id = id;
    this.#watch = watch;
    this.#clock = clock;
    this.#end = end;
    void this.#read();
  }

  /** The events since the last call; waits up to `waitMs` for one. */
  async take(waitMs: number): Promise<KeysAnswer> {
    if (this.#received.length === 0 && this.#failure === undefined) await this.#wait(waitMs);
    const told = this.#received;
    this.#received = [];
    if (told.length === 0 && this.#failure !== undefined) throw this.#failure as Error;
    if (!this.#hasBegun) throw new SeaworthyError('timeout', 'the watch has not begun yet');
    return { did: 'watch', told, through: this.#through };
  }

  close(): void {
    this.#end.abort();
  }

  async #read(): Promise<void> {
    try {
      await this.#watch.ready({ timeoutMs: Infinity });
      this.#hasBegun = true;
      for await (const { revision, events } of this.#watch.revisions()) {
        const changes = events.map((event) => {
          const previous = event.previous === null ? null : fromLibrary(event.previous);
          return { ...fromLibrary(event), previous };
        });
        this.#received.push({ revision, changes });
        this.#through = Math.max(this.#through, revision);
        this.#wake();
      }
    } catch (error) {
      this.#failure = error;
      this.#wake();
    }
  }

  #wait(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#clock.schedule(waitMs, () => {
        // No event is in flight between the watch and the buffer now, so the watch's revision is safe to
        // report.
        this.#through = Math.max(this.#through, this.#watch.revision);
        resolve();
      });
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}
