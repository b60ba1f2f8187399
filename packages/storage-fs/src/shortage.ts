import type { Clock } from '@seaworthy/core';

import { ioError } from './errors.ts';
import type { StorageWarning, WarningListener } from './warnings.ts';

/** A resource that may run short for a while, and how to recognise the shortage. */
export interface ShortageOptions {
  readonly clock: Clock;
  readonly onWarning: WarningListener;
  /** The warning that is raised once, when a shortage begins. */
  readonly warning: StorageWarning['code'];
  /** Whether a call failed because of this shortage, and can safely be repeated. */
  readonly isMissing: (error: unknown) => boolean;
  /** The pause before a call is repeated, in milliseconds. */
  readonly retryMs: number;
}

/** Repeats calls that fail for lack of a resource, such as disk space, until the resource is available again. */
export class Shortage {
  readonly #options: ShortageOptions;
  /** For each waiting call, a function that ends its pause. */
  readonly #pauses = new Set<() => void>();
  /** The number of calls that have failed and are still being retried. */
  #waiting = 0;
  #isGivenUp = false;

  constructor(options: ShortageOptions) {
    this.#options = options;
  }

  /** Whether any call waits. */
  get isOn(): boolean {
    return this.#waiting > 0;
  }

  /** Repeats a call concerning `path` until it no longer fails because of this shortage, or `limitMs` has passed. */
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

  /** Retries the waiting calls now, because the resource may be available again. */
  retry(): void {
    for (const end of this.#pauses) end();
  }

  /** Makes all calls stop waiting. */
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
