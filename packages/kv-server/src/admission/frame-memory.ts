import type { Duplex } from 'node:stream';

import type { RequestMemory, MemoryReservation } from './request-memory.ts';

/** Frames up to about this size take no memory before they are complete. */
const SMALL_BYTES = 65_536;

/** How a frame that arrives is held up, and given up. */
export interface FrameControl {
  pause(): void;
  resume(): void;
  /** The frame takes too long while others wait for its memory. */
  giveUp(): void;
}

/**
 * Sees to it that a large frame does not arrive before there is memory for it. Nobody knows how long it will be, so it takes what
 * the longest one may have.
 */
export class FrameMemory {
  readonly #memory: RequestMemory;
  readonly #maxFrameBytes: number;
  readonly #control: FrameControl;
  /** Bytes since the last complete frame. */
  #bytes = 0;
  #reservation: MemoryReservation | null = null;
  #isWaiting = false;

  constructor(stream: Duplex, memory: RequestMemory, maxFrameBytes: number, control: FrameControl) {
    this.#memory = memory;
    this.#maxFrameBytes = maxFrameBytes;
    this.#control = control;
    // Before the listener that takes frames apart: it may find one complete.
    stream.prependListener('data', (piece: Buffer) => {
      this.#bytes += piece.length;
      if (this.#bytes > SMALL_BYTES && this.#reservation === null && !this.#isWaiting) this.#reserveOrPause();
    });
    stream.once('close', () => this.complete());
  }

  /** The frame is there, and whoever takes it answers for its memory. */
  complete(): void {
    this.#bytes = 0;
    this.#reservation?.free();
    this.#reservation = null;
  }

  /** So many bytes were a ping or its answer. Over days they would add up to a large frame that never ends. */
  passOver(bytes: number): void {
    this.#bytes -= bytes;
    if (this.#bytes <= 0) this.complete();
  }

  #reserveOrPause(): void {
    if (this.#take()) return;
    this.#isWaiting = true;
    this.#control.pause();
    this.#memory.retry(() => {
      if (this.#bytes > SMALL_BYTES && !this.#take()) return false;
      this.#isWaiting = false;
      this.#control.resume();
      return true;
    });
  }

  #take(): boolean {
    this.#reservation = this.#memory.receive(this.#maxFrameBytes, () => this.#control.giveUp());
    return this.#reservation !== null;
  }
}
