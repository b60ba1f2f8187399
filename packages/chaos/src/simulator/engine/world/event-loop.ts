import type { Cancel } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';

import type { Scheduler } from './scheduler.ts';

/** A task of a paused process, and its source: a peer, a client, the disk, or its timers. */
interface QueuedTask {
  readonly source: string;
  readonly run: () => void;
}

/**
 * The event loop of a simulated process; every event reaches the process through it. Events are queued while
 * the process is paused, and dropped after it has ended.
 */
export class EventLoop {
  /**
   * The loop of the process that is currently running. This is the loop that was entered last, and it stays current
   * during the promise callbacks that follow.
   */
  static current: EventLoop | null = null;
  readonly #scheduler: Scheduler;
  readonly #afterTask: () => void;
  #queued: QueuedTask[] | null = null;
  #closed = false;

  /** `afterTask` is called after each task that ran. */
  constructor(scheduler: Scheduler, afterTask: () => void = () => undefined) {
    this.#scheduler = scheduler;
    this.#afterTask = afterTask;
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

  /** Marks this process as the current one, so that the code which runs next counts as part of it. */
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
   * Runs the queued tasks. The tasks of one source run in order, but the sources take their turns in random order. This
   * imitates a process that wakes up with all its timers due and all its sockets readable.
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
