import type { GeneratorContext } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';

/** A lock that its first owner has lost, but will still release. */
interface Lost {
  readonly owner: Json;
  /** When other processes start asking for the lock, and when they give up, in the generator's time. */
  readonly freeMs: number;
  readonly endMs: number;
  readonly expires: boolean;
  isTaken: boolean;
}

const CHANCE = 0.05;
/** A server may wait much longer than the lease before it gives the lock away. */
const PATIENCE_LEASES = 4;

/**
 * With leases, a client can never rule out that its release arrives when the lock already has a new owner. To test
 * this, one process lets some locks expire, and releases each of them after another process has taken it. A long lease
 * seldom expires during a run, so the process also releases some locks in time and then releases them again, as a retry
 * would.
 */
export class LateReleases {
  readonly #process: number;
  readonly #leaseMs: number;
  readonly #lost = new Map<string, Lost>();
  #keys = 0;
  /** The key of the last `acquire` of a fresh lock. */
  #asked: string | undefined;

  constructor(process: number, leaseMs: number) {
    this.#process = process;
    this.#leaseMs = leaseMs;
  }

  /**
   * The next operation of the process that releases locks late. Undefined for any other process, or if no such
   * operation is due.
   */
  next({ process, previous, random, timeMs, unique }: GeneratorContext): Operation | undefined {
    if (process !== this.#process) return undefined;
    if (previous?.f === 'acquire' && previous.result === true) {
      const { key, value: owner } = previous;
      if (key !== this.#asked) return undefined;
      this.#asked = undefined;
      const expires = ![...this.#lost.values()].some((lost) => lost.expires);
      const freeMs = timeMs + (expires ? this.#leaseMs : 0);
      const endMs = timeMs + PATIENCE_LEASES * this.#leaseMs;
      this.#lost.set(key, { owner, freeMs, endMs, expires, isTaken: false });
      return expires ? this.#acquireFresh(unique) : { f: 'release', key, value: owner };
    }
    for (const [key, { owner, endMs, isTaken }] of this.#lost)
      if ((isTaken || timeMs > endMs) && this.#lost.delete(key)) return { f: 'release', key, value: owner };
    if (this.#lost.size >= 2 || !random.chance(CHANCE)) return undefined;
    return this.#acquireFresh(unique);
  }

  /** The locks that this process may try to take over now. */
  free({ process, timeMs }: GeneratorContext): string[] {
    if (process === this.#process) return [];
    return [...this.#lost].filter(([, lost]) => !lost.isTaken && timeMs >= lost.freeMs).map(([key]) => key);
  }

  observe({ f, key, result }: CompletedOperation): void {
    const lost = this.#lost.get(key);
    if (lost !== undefined && f === 'acquire' && result === true) lost.isTaken = true;
  }

  #acquireFresh(unique: () => number): Operation {
    this.#asked = `late_${this.#keys++}`;
    return { f: 'acquire', key: this.#asked, value: `owner${unique()}` };
  }
}
