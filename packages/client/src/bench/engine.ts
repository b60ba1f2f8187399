import type { Cancel, ClientClock } from '../system/ports.ts';
import type { OperationSource } from './operations.ts';
import type { Pacing } from './pacing.ts';
import type { Done, LoadConnection } from './target.ts';

/** Receives the start and end of each operation. Times are in milliseconds on the load's clock. */
export interface LoadObserver {
  /**
   * `possibleAt` is the earliest possible start: the intended time, or later if no slot was free.
   */
  onStart(intendedAt: number, possibleAt: number, startedAt: number): void;
  onDone(intendedAt: number, endedAt: number, error: unknown): void;
}

export interface EngineOptions {
  readonly connections: readonly LoadConnection[];
  /** The maximum number of operations that are open at a time. They are spread evenly over the connections. */
  readonly inFlight: number;
  readonly clock: ClientClock;
  readonly pacing: Pacing;
  readonly operations: OperationSource;
  readonly observer: LoadObserver;
}

/** Holds one open operation. */
interface Slot {
  readonly connection: LoadConnection;
  readonly done: Done;
  state: 'idle' | 'starting' | 'open';
  intendedAt: number;
}

/**
 * A slot pauses this long after a failure, so that a system that rejects everything is not
 * hammered.
 */
const ERROR_BACKOFF_MS = 10;

/**
 * The load generator's loop. It allocates no promise, closure or timer per operation, because its
 * own cost ends up in the results.
 */
export class Engine {
  readonly #options: EngineOptions;
  /** A ring buffer, so that slots, and with them connections, are used round-robin. */
  readonly #idle: Slot[];
  #idleFrom = 0;
  #idleCount: number;
  /** Since when at least one slot has been idle. */
  #idleSince = -Infinity;
  #open = 0;
  #stopped = false;
  #abandoned = false;
  #wake: Cancel | undefined;
  #onDrained!: () => void;
  /** Resolves once no operation is open and none will begin. */
  readonly drained: Promise<void> = new Promise((resolve) => (this.#onDrained = resolve));

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#idle = Array.from({ length: options.inFlight }, (_, index) => this.#newSlot(index));
    this.#idleCount = this.#idle.length;
  }

  /** Operations that have begun and not ended. */
  get open(): number {
    return this.#open;
  }

  start(): void {
    this.#startDue(this.#options.clock.monotonicNow());
  }

  /** No further operation begins. */
  stop(): void {
    this.#stopped = true;
    this.#wake?.();
    this.#wake = undefined;
    this.#checkDrained();
  }

  /** Stops, and no longer reports open operations to the observer. */
  abandon(): void {
    this.stop();
    this.#abandoned = true;
  }

  #newSlot(index: number): Slot {
    const { connections } = this.#options;
    const slot: Slot = {
      connection: connections[index % connections.length] as LoadConnection,
      done: (error) => {
        this.#onDone(slot, error);
      },
      state: 'idle',
      intendedAt: 0,
    };
    return slot;
  }

  /** Starts due operations while there are idle slots. */
  #startDue(now: number): void {
    const { pacing } = this.#options;
    while (this.#idleCount > 0 && !this.#stopped) {
      const at = pacing.next(now);
      if (at > now) {
        this.#wakeIn(at - now);
        return;
      }
      this.#begin(at, now);
    }
  }

  #begin(at: number, now: number): void {
    const { operations, observer, pacing } = this.#options;
    const operation = operations.next();
    if (operation === null) {
      this.stop();
      return;
    }
    pacing.taken();
    const slot = this.#takeIdle();
    slot.intendedAt = at;
    slot.state = 'starting';
    this.#open++;
    observer.onStart(at, Math.max(at, this.#idleSince), now);
    slot.connection.start(operation, slot.done);
    slot.state = 'open';
  }

  #onDone(slot: Slot, error: unknown): void {
    if (this.#abandoned) return;
    if (slot.state !== 'open')
      throw new Error(
        slot.state === 'idle' ? 'an operation ended twice' : 'an operation ended while it was begun',
      );
    const { clock, observer } = this.#options;
    const now = clock.monotonicNow();
    slot.state = 'idle';
    this.#open--;
    observer.onDone(slot.intendedAt, now, error);
    if (error === null) this.#release(slot, now);
    else
      clock.schedule(ERROR_BACKOFF_MS, () => {
        this.#release(slot, clock.monotonicNow());
      });
    if (this.#stopped) this.#checkDrained();
  }

  #release(slot: Slot, now: number): void {
    if (this.#idleCount === 0) this.#idleSince = now;
    this.#idle[(this.#idleFrom + this.#idleCount) % this.#idle.length] = slot;
    this.#idleCount++;
    this.#startDue(now);
  }

  #takeIdle(): Slot {
    const slot = this.#idle[this.#idleFrom] as Slot;
    this.#idleFrom = (this.#idleFrom + 1) % this.#idle.length;
    this.#idleCount--;
    return slot;
  }

  #wakeIn(delayMs: number): void {
    if (this.#wake !== undefined) return;
    const { clock } = this.#options;
    this.#wake = clock.schedule(delayMs, () => {
      this.#wake = undefined;
      this.#startDue(clock.monotonicNow());
    });
  }

  #checkDrained(): void {
    if (this.#stopped && this.#open === 0) this.#onDrained();
  }
}
