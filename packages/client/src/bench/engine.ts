import type { Cancel, ClientClock } from '../system/ports.ts';
import type { OperationSource } from './operations.ts';
import type { Pacing } from './pacing.ts';
import type { Done, LoadConnection } from './target.ts';

/** Whoever keeps account of a load. Times are in milliseconds on the load's clock. */
export interface LoadObserver {
  /** It was possible from `possibleAt` on: when it was meant to begin, or when a place became free after that. */
  onStart(intendedAt: number, possibleAt: number, startedAt: number): void;
  onDone(intendedAt: number, endedAt: number, error: unknown): void;
}

export interface EngineOptions {
  readonly connections: readonly LoadConnection[];
  /** Operations that are open at a time, at most; spread evenly over the connections. */
  readonly inFlight: number;
  readonly clock: ClientClock;
  readonly pacing: Pacing;
  readonly operations: OperationSource;
  readonly observer: LoadObserver;
}

/** A place for one open operation. */
interface Slot {
  readonly connection: LoadConnection;
  readonly done: Done;
  state: 'idle' | 'starting' | 'open';
  intendedAt: number;
}

/** A place whose operation failed rests for so long, so that a system that refuses everything is not hammered. */
const ERROR_BACKOFF_MS = 10;

/** Keeps operations going. It makes no promise, closure or timer per operation, for what it costs is in the figures. */
export class Engine {
  readonly #options: EngineOptions;
  /** A ring, so that places, and with them connections, take turns. */
  readonly #idle: Slot[];
  #idleFrom = 0;
  #idleCount: number;
  /** Since when there has been an idle place. */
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

  /** The observer hears nothing more of operations that are still open. */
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

  /** Begins what is due for as long as there are idle places. */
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
