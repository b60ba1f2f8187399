import type { Cancel, ClientClock } from '../system/ports.ts';

/** A linearizable read that was sent at `sentAt` found the store at `revision`. */
interface Sample {
  readonly sentAt: number;
  readonly revision: number;
}

/**
 * Tracks bounded staleness. Once the copy has reached the revision of a linearizable read, it holds every write that
 * was acknowledged before that read was sent. The watch alone cannot show that the copy is current, because the watch's
 * server may be lagging or cut off.
 */
export class MirrorFreshness {
  readonly #clock: ClientClock;
  readonly #maxLagMs: number;
  readonly #onChange: (isCurrent: boolean) => void;
  /** Samples that the copy has not reached, oldest first. */
  #samples: Sample[] = [];
  #currentUntil = -Infinity;
  #reported = false;
  #cancel: Cancel | undefined;

  constructor(clock: ClientClock, maxLagMs: number, onChange: (isCurrent: boolean) => void) {
    this.#clock = clock;
    this.#maxLagMs = maxLagMs;
    this.#onChange = onChange;
  }

  /** Reads the clock, because timers fire late in a process that was paused or blocked. */
  get isCurrent(): boolean {
    return this.#clock.monotonicNow() < this.#currentUntil;
  }

  add(sample: Sample): void {
    const oldest = this.#clock.monotonicNow() - this.#maxLagMs;
    this.#samples = [...this.#samples.filter(({ sentAt }) => sentAt > oldest), sample];
  }

  /** Records that the copy has reached `revision`. */
  reach(revision: number): void {
    const reached = this.#samples.findLastIndex((sample) => sample.revision <= revision);
    const newest = this.#samples.splice(0, reached + 1).at(-1);
    if (newest === undefined) return;
    this.#currentUntil = newest.sentAt + this.#maxLagMs;
    this.#report();
  }

  /** Forgets all samples, because the mirror has ended or their cluster was replaced. */
  reset(): void {
    this.#samples = [];
    this.#currentUntil = -Infinity;
    this.#report();
  }

  #report(): void {
    this.#cancel?.();
    const leftMs = this.#currentUntil - this.#clock.monotonicNow();
    const isCurrent = leftMs > 0;
    if (isCurrent) this.#cancel = this.#clock.schedule(Math.ceil(leftMs), () => this.#report());
    if (isCurrent === this.#reported) return;
    this.#reported = isCurrent;
    this.#onChange(isCurrent);
  }
}
