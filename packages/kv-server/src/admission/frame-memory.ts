import type { Duplex } from 'node:stream';

import type { RequestMemory, MemoryReservation } from './request-memory.ts';

/** Frames up to about this size need no reservation while they arrive. */
const SMALL_BYTES = 65_536;

/** Flow control of the connection on which a frame arrives. */
export interface FrameControl {
  pause(): void;
  resume(): void;
  /** Called when the frame arrives too slowly while other requests are waiting for the memory reserved for it. */
  giveUp(): void;
}

/**
 * Backpressure for large WebSocket frames: pauses the connection until memory for the frame is reserved. The
 * frame's length is not known here, so the reservation is for the maximum.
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
    // Must run before the frame parser's listener, which may call `complete` for this very chunk.
    stream.prependListener('data', (piece: Buffer) => {
      this.#bytes += piece.length;
      if (this.#bytes > SMALL_BYTES && this.#reservation === null && !this.#isWaiting) this.#reserveOrPause();
    });
    stream.once('close', () => this.complete());
  }

  /** Frees the reservation of a complete frame; the frame's handler accounts for its memory from here on. */
  complete(): void {
    this.#bytes = 0;
    this.#reservation?.free();
    this.#reservation = null;
  }

  /**
   * Subtracts a ping or pong from the byte count. Otherwise, over several days, pings and pongs would add up to look
   * like a large frame that never ends.
   */
  passOver(bytes: number): void {
    this.#bytes -= bytes;
    if (this.#bytes <= 0) this.complete();
  }

  #reserveOrPause(): void {
    const reserve = (): boolean =>
      (this.#reservation = this.#memory.receive(this.#maxFrameBytes, () => this.#control.giveUp())) !== null;
    if (reserve()) return;
    this.#isWaiting = true;
    this.#control.pause();
    this.#memory.retry(() => {
      if (this.#bytes > SMALL_BYTES && !reserve()) return false;
      this.#isWaiting = false;
      this.#control.resume();
      return true;
    });
  }
}
