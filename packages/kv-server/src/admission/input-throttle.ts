import type { Readable } from 'node:stream';

import type { Clock } from '@seaworthy/core';

import type { RequestMemory } from './request-memory.ts';

/** Bytes that are read from one connection before the event loop runs again. */
const STEP_BYTES = 262_144;
/** The pause after each step while large requests are refused. */
const BACKOFF_MS = 20;
/**
 * The longest time for which all input is postponed without a break. It is enough for the requests in flight to finish.
 */
export const MAX_POSTPONED_MS = 100;

/**
 * Backpressure for multiplexed connections, whose requests must be read even to be refused. Each connection is read in
 * steps, so that a client that keeps retrying large requests leaves the node time to finish the accepted requests.
 *
 * Node.js accepts one connection per tick of the event loop, so on a busy server the last of a few hundred new
 * connections would wait for seconds in the kernel's backlog. All input is therefore postponed for as long as each tick
 * accepts a connection, which keeps the ticks short. Afterwards, input is served for at least as long as it was
 * postponed, so a flood of connections gets no more than half of the time.
 */
export class InputThrottle {
  readonly #clock: Pick<Clock, 'monotonicNow' | 'defer' | 'schedule'>;
  /** The functions that resume the postponed connections. Null while input is being served. */
  #postponed: Set<() => void> | null = null;
  #hasAccepted = false;
  #servesUntil = -Infinity;

  constructor(clock: Pick<Clock, 'monotonicNow' | 'defer' | 'schedule'>) {
    this.#clock = clock;
  }

  /**
   * Returns a function that tells whether a received chunk must wait. A chunk that must wait is put back, and `socket`
   * emits it again later.
   */
  follow(socket: Readable, memory: Pick<RequestMemory, 'refusals'>): (piece: Buffer) => boolean {
    let [bytes, refusals, isWaiting] = [0, memory.refusals, false];
    const resume = (): void => {
      [bytes, isWaiting] = [0, false];
      socket.resume();
    };
    return (piece) => {
      if (this.#postponed === null && bytes < STEP_BYTES) {
        bytes += piece.length;
        return false;
      }
      socket.pause().unshift(piece);
      if (isWaiting) return true;
      isWaiting = true;
      if (this.#postponed !== null) this.#postponed.add(resume);
      else if (memory.refusals > refusals) this.#clock.schedule(BACKOFF_MS, resume);
      else this.#clock.defer(resume);
      refusals = memory.refusals;
      return true;
    };
  }

  onAccept(): void {
    this.#hasAccepted = true;
    const now = this.#clock.monotonicNow();
    if (this.#postponed === null && now >= this.#servesUntil)
      this.#checkAfterTick(now, (this.#postponed = new Set()));
  }

  #checkAfterTick(since: number, postponed: Set<() => void>): void {
    this.#clock.defer(() => {
      const now = this.#clock.monotonicNow();
      const goesOn = this.#hasAccepted && now - since < MAX_POSTPONED_MS;
      this.#hasAccepted = false;
      if (goesOn) return this.#checkAfterTick(since, postponed);
      this.#postponed = null;
      this.#servesUntil = now + (now - since);
      for (const resume of postponed) resume();
    });
  }
}
