import type { Clock } from '@seaworthy/core';

import { ioError } from './errors.ts';
import type { StorageWarning, WarningListener } from './warnings.ts';

/** What may run short for a while, and how one sees it. */
export interface ShortageOptions {
  readonly clock: Clock;
  readonly onWarning: WarningListener;
  /** What is said once, when a shortage begins. */
  readonly warning: StorageWarning['code'];
  /** Whether a call failed for want of it, and can be made again as if it had not been made. */
  readonly isMissing: (error: unknown) => boolean;
  /** The pause before that, in milliseconds. */
  readonly retryMs: number;
}

/** Something that comes back by itself is missing, such as space on the disk: calls that need it are made until it is there. */
export class Shortage {
  readonly #options: ShortageOptions;
  /** Ends the pause of each call that waits. */
  readonly #pauses = new Set<() => void>();
  /** Calls that failed, and have neither succeeded nor been given up. */
  #waiting = 0;
  #isGivenUp = false;

  constructor(options: ShortageOptions) {
    this.#options = options;
  }

  /** Whether any call waits. */
  get isOn(): boolean {
    return this.#waiting > 0;
  }

  /** Makes a call that has to do with `path` until it does not fail for this want, or has waited for `limitMs`. */
  async overcome<Value>(path: string, call: () => Promise<Value>, limitMs = Infinity): Promise<Value> {
    const { clock, isMissing } = this.#options;
    const begin = clock.monotonicNow();
    const mayWait = (): boolean => !this.#isGivenUp && clock.monotonicNow() - begin < limitMs;
    let isWaiting = false;
    try {
      for (;;) {
        try {
          return await call();
        } catch (error) {
          if (!isMissing(error) || !mayWait()) throw error;
          if (!isWaiting) this.#begin(path, error);
          isWaiting = true;
          await this.#pause();
          if (!mayWait()) throw error;
        }
      }
    } finally {
      if (isWaiting) this.#waiting -= 1;
    }
  }

  /** What was missing may be there: calls that wait are made now. */
  retry(): void {
    for (const end of this.#pauses) end();
  }

  /** Lets no call wait any more. */
  giveUp(): void {
    this.#isGivenUp = true;
    this.retry();
  }

  #begin(path: string, cause: unknown): void {
    const { onWarning, warning: code } = this.#options;
    const error = ioError('use', path, cause);
    if (this.#waiting === 0) onWarning({ code, message: error.message, path: error.path });
    this.#waiting += 1;
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#pauses.delete(end);
        resolve();
      };
      const cancel = this.#options.clock.schedule(this.#options.retryMs, end);
      this.#pauses.add(end);
    });
  }
}
