import { closeSync, openSync } from 'node:fs';
import os from 'node:os';

import { isOutOfDescriptors } from '../errors.ts';

/** As many as a store needs at once: for the next segment, a snapshot, the note, what peers read, and their directories. */
const DESCRIPTORS = 8;

/**
 * Descriptors that are kept open for nothing, so that files can be opened when connections have taken all others. What was
 * lent comes back when a file is closed, before a connection can take it.
 */
export class DescriptorReserve {
  readonly #spares: number[] = [];
  #size = 0;

  /** Sets some aside, until {@link drop}. */
  hold(): void {
    this.#size += DESCRIPTORS;
    this.#fill();
  }

  drop(): void {
    this.#size -= DESCRIPTORS;
    for (const spare of this.#spares.splice(this.#size)) closeSync(spare);
  }

  /**
   * Opens something; where there is no descriptor for it, with one from here, and `atOnce`: before this turn is over, no
   * connection can take it.
   */
  async helpOut<Value>(open: () => Promise<Value>, atOnce: () => Value): Promise<Value> {
    try {
      return await open();
    } catch (error) {
      const spare = isOutOfDescriptors(error) ? this.#spares.pop() : undefined;
      if (spare === undefined) throw error;
      closeSync(spare);
      return atOnce();
    }
  }

  /** Closes a file on behalf of the caller that opened it, where one is missing here; otherwise returns false. */
  takeBack(fd: number): boolean {
    if (this.#spares.length >= this.#size) return false;
    closeSync(fd);
    this.#fill();
    return true;
  }

  #fill(): void {
    try {
      while (this.#spares.length < this.#size) this.#spares.push(openSync(os.devNull, 'r'));
    } catch {
      // There are none now. The next file that is closed makes room for one.
    }
  }
}
