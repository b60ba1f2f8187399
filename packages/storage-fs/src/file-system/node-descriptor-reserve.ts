import { closeSync, openSync } from 'node:fs';
import os from 'node:os';

import { isOutOfDescriptors } from '../errors.ts';

/**
 * The number of descriptors that a store needs at the same time. They are for the next segment, a snapshot, the note,
 * the files that are read for peers, and the directories of these files.
 */
const DESCRIPTORS = 8;

/**
 * A reserve of unused file descriptors, so that files can still be opened when connections have taken all the others. A
 * borrowed descriptor returns to the reserve when a file is closed, before a connection can take it.
 */
export class DescriptorReserve {
  readonly #spares: number[] = [];
  #size = 0;

  /** Fills the reserve, and keeps it until {@link drop}. */
  hold(): void {
    this.#size += DESCRIPTORS;
    this.#fill();
  }

  drop(): void {
    this.#size -= DESCRIPTORS;
    for (const spare of this.#spares.splice(this.#size)) closeSync(spare);
  }

  /**
   * Calls `open`. If no descriptor is free, frees one from the reserve and calls `atOnce`, which opens the file in the
   * same turn of the event loop, before a connection can take the descriptor.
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

  /**
   * If the reserve is short of a descriptor, closes the caller's file and refills the reserve. Otherwise returns false.
   */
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
      // No descriptor is free now. The reserve is refilled when the next file is closed.
    }
  }
}
