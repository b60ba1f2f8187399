import type { Cancel, ClientClock } from '../system/ports.ts';

/** The limit is counted in so many ticks, and not read off the clock: a process that was paused has not waited for an answer. */
const TICKS = 6;

/** Calls back once when nothing was heard for a time. */
export class IdleTimer {
  #silentTicks = 0;
  #cancel: Cancel = () => undefined;

  constructor(clock: ClientClock, limitMs: number, onSilence: () => void) {
    const wait = (): void => {
      this.#cancel = clock.schedule(limitMs / TICKS, () =>
        ++this.#silentTicks > TICKS ? onSilence() : wait(),
      );
    };
    if (limitMs !== Infinity) wait();
  }

  reset(): void {
    this.#silentTicks = 0;
  }

  stop(): void {
    this.#cancel();
  }
}
