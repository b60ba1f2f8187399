import type { Entry } from '@seaworthy/core';

/**
 * Until the gate opens, the node applies only the entries up to `limit`. It also takes no snapshot, which could store a
 * wrong state permanently.
 */
export class ReplayGate {
  limit = 0;
  #open: () => void = () => undefined;
  #opened: Promise<void> | null = new Promise((resolve) => (this.#open = resolve));

  /** Resolves when the gate opens. Null once the gate is open. */
  get opened(): Promise<void> | null {
    return this.#opened;
  }

  /** Returns the entries that may be applied now. */
  admit(entries: readonly Entry[]): readonly Entry[] {
    return this.#opened === null ? entries : entries.filter(({ index }) => index <= this.limit);
  }

  open(): void {
    [this.#opened, this.limit] = [null, Infinity];
    this.#open();
  }
}
