import type { ClientClock } from '../../system/ports.ts';

const FIRST_RETRY_MS = 1_000;
/** A base that keeps failing costs the cluster something each time. */
const MAX_RETRY_MS = 60_000;

/** Work of which only one instance runs at a time, with a pause after each, and a growing pause after failures. */
export class BackgroundTask {
  readonly #clock: ClientClock;
  readonly #pauseMs: number;
  readonly #onFailure: (error: unknown) => void;
  #running: Promise<void> = Promise.resolve();
  #mayStartAt = -Infinity;
  #retryMs = FIRST_RETRY_MS;

  constructor(clock: ClientClock, pauseMs: number, onFailure: (error: unknown) => void) {
    this.#clock = clock;
    this.#pauseMs = pauseMs;
    this.#onFailure = onFailure;
  }

  /** Does nothing if it is too early. */
  start(work: () => Promise<void>): void {
    if (this.#clock.monotonicNow() < this.#mayStartAt) return;
    this.#mayStartAt = Infinity;
    this.#running = work().then(
      () => {
        this.#mayStartAt = this.#clock.monotonicNow() + this.#pauseMs;
        this.#retryMs = FIRST_RETRY_MS;
      },
      (error: unknown) => {
        this.#mayStartAt = this.#clock.monotonicNow() + Math.max(this.#pauseMs, this.#retryMs);
        this.#retryMs = Math.min(2 * this.#retryMs, MAX_RETRY_MS);
        this.#onFailure(error);
      },
    );
  }

  settled(): Promise<void> {
    return this.#running;
  }
}
