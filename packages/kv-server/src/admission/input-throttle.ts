import type { Readable } from 'node:stream';

import type { Clock } from '@seaworthy/core';

import type { RequestMemory } from './request-memory.ts';

/** Bytes that are read from one connection before the event loop runs again. */
const STEP_BYTES = 262_144;
/** The pause after each step while large requests are refused. */
const BACKOFF_MS = 20;

/**
 * Backpressure for a multiplexed connection, whose requests must be read even to be refused. A client that repeats large
 * ones would otherwise take the time in which the node could finish those that it has accepted.
 */
export class InputThrottle {
  readonly #clock: Clock;
  readonly #socket: Readable;
  readonly #memory: Pick<RequestMemory, 'refusals'>;
  #bytes = 0;
  #refusals: number;
  #isWaiting = false;

  constructor(clock: Clock, socket: Readable, memory: Pick<RequestMemory, 'refusals'>) {
    this.#clock = clock;
    this.#socket = socket;
    this.#memory = memory;
    this.#refusals = memory.refusals;
  }

  /** Whether `piece` must wait. If so, it is put back, and the socket emits it again later. */
  postpones(piece: Buffer): boolean {
    if (this.#bytes < STEP_BYTES) {
      this.#bytes += piece.length;
      return false;
    }
    this.#socket.pause().unshift(piece);
    if (this.#isWaiting) return true;
    this.#isWaiting = true;
    if (this.#memory.refusals > this.#refusals) this.#clock.schedule(BACKOFF_MS, this.#resume);
    else this.#clock.defer(this.#resume);
    this.#refusals = this.#memory.refusals;
    return true;
  }

  readonly #resume = (): void => {
    this.#bytes = 0;
    this.#isWaiting = false;
    this.#socket.resume();
  };
}
