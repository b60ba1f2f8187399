import type { Cancel, Clock } from '@seaworthy/core';

/** What a scrubber reads, and what it does about what it finds. */
export interface ScrubberOptions {
  readonly clock: Clock;
  /** Milliseconds from the end of one scrub to the start of the next. */
  readonly everyMs: number;
  /** Reads all stored data, and yields an error for each problem that it finds. */
  readonly scrub: () => AsyncIterable<Error>;
  readonly onDamage: (error: Error) => void;
  /** Rewrites the data from memory; called after a scrub that found damage. */
  readonly renew: () => Promise<void>;
  /** Called when a scrub or the rewrite fails. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * Scrubbing: periodically verifies all stored data, so that latent damage is found while peers and memory
 * still have a good copy.
 */
export class Scrubber {
  readonly #options: ScrubberOptions;
  #cancel: Cancel = () => undefined;
  #stopped = false;
  #finished = 0;
  #failed = 0;
  #damages = 0;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#wait();
  }

  /** Completed scrubs. */
  get finished(): number {
    return this.#finished;
  }

  /** Scrubs or rewrites that failed. */
  get failed(): number {
    return this.#failed;
  }

  /** The number of damage findings. Damage that persists is counted again in each scrub. */
  get damages(): number {
    return this.#damages;
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  #wait(): void {
    const { clock, everyMs, onFailure } = this.#options;
    if (this.#stopped) return;
    this.#cancel = clock.schedule(everyMs, () => {
      this.#check()
        .catch((error: unknown) => {
          this.#failed++;
          onFailure(error);
        })
        .finally(() => this.#wait());
    });
  }

  async #check(): Promise<void> {
    const { scrub, onDamage, renew } = this.#options;
    const before = this.#damages;
    for await (const error of scrub()) {
      if (this.#stopped) return;
      this.#damages++;
      onDamage(error);
    }
    this.#finished++;
    if (this.#damages > before) await renew();
  }
}
