import type { Readable } from 'node:stream';

import type { Clock } from '@seaworthy/core';

/** The longest time for which input is postponed at once: enough for the requests in flight to finish. */
export const MAX_POSTPONED_MS = 100;

/**
 * Time sharing between new connections and established ones. Node accepts one connection per tick of the event loop,
 * so on a busy server the last of a few hundred would wait for seconds in the kernel's backlog. While each tick
 * accepts one, input is therefore postponed, which keeps the ticks short. Afterwards it is served for at least as
 * long, so a flood of connections gets no more than half of the time.
 */
export class AcceptPriority {
  readonly #clock: Pick<Clock, 'monotonicNow' | 'defer'>;
  readonly #postponed = new Set<Readable>();
  #hasAccepted = false;
  #isPostponing = false;
  #servesUntil = -Infinity;

  constructor(clock: Pick<Clock, 'monotonicNow' | 'defer'>) {
    this.#clock = clock;
  }

  onAccept(): void {
    this.#hasAccepted = true;
    const now = this.#clock.monotonicNow();
    if (this.#isPostponing || now < this.#servesUntil) return;
    this.#isPostponing = true;
    this.#checkAfterTick(now);
  }

  /** Whether `piece` must wait. If so, it is put back, and the socket emits it again later. */
  postpones(socket: Readable, piece: Buffer): boolean {
    if (!this.#isPostponing) return false;
    socket.pause().unshift(piece);
    this.#postponed.add(socket);
    return true;
  }

  #checkAfterTick(since: number): void {
    this.#clock.defer(() => {
      const now = this.#clock.monotonicNow();
      const goesOn = this.#hasAccepted && now - since < MAX_POSTPONED_MS;
      this.#hasAccepted = false;
      if (goesOn) return this.#checkAfterTick(since);
      this.#isPostponing = false;
      this.#servesUntil = now + (now - since);
      for (const socket of this.#postponed) socket.resume();
      this.#postponed.clear();
    });
  }
}
