import type { Cancel } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';

import type { Scheduler } from './scheduler.ts';

/** Something that waits for a paused process, and what it came from: a peer, a client, the disk, its own timers. */
interface QueuedTask {
  readonly source: string;
  readonly run: () => void;
}

/**
 * What stands between a process and everything that happens to it: while the process is paused, nothing gets through,
 * and after its end nothing ever does.
 */
export class EventLoop {
  /** The one whose process runs now, with all that follows from what got through last. */
  static current: EventLoop | null = null;
  readonly #scheduler: Scheduler;
  readonly #afterTask: () => void;
  #queued: QueuedTask[] | null = null;
  #closed = false;

  /** `onPass` is called after everything that got through. */
  constructor(scheduler: Scheduler, onPass: () => void = () => undefined) {
    this.#scheduler = scheduler;
    this.#afterTask = onPass;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  get isPaused(): boolean {
    return this.#queued !== null;
  }

  dispatch(source: string, run: () => void): void {
    if (this.#closed) return;
    if (this.#queued !== null) {
      this.#queued.push({ source, run });
      return;
    }
    this.enter();
    run();
    this.#afterTask();
  }

  /** What is begun from here on is the doing of this process. */
  enter(): void {
    EventLoop.current = this;
  }

  schedule(source: string, delayMs: number, run: () => void): Cancel {
    let cancelled = false;
    const cancel = this.#scheduler.schedule(delayMs, () =>
      this.dispatch(source, () => {
        if (!cancelled) run();
      }),
    );
    return () => {
      cancelled = true;
      cancel();
    };
  }

  defer(source: string, run: () => void): void {
    this.#scheduler.defer(() => this.dispatch(source, run));
  }

  pause(): void {
    this.#queued ??= [];
  }

  /**
   * Everything that was held happens now: what came from one source in its order, but which source comes first is
   * chance, as with a process that finds all its timers due and all its sockets readable.
   */
  resume(random: SeededRandom): void {
    let held = this.#queued ?? [];
    this.#queued = null;
    while (held.length > 0) {
      const { source } = random.pick(held);
      for (const one of held)
        if (one.source === source) this.#scheduler.schedule(0, () => this.dispatch(source, one.run));
      held = held.filter((one) => one.source !== source);
    }
  }

  close(): void {
    this.#closed = true;
    this.#queued = null;
  }
}
