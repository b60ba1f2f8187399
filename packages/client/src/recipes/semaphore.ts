import { invalidArgument, type SeaworthyError } from '../errors.ts';
import { checkLease, type LeaseOptions } from '../keys/lease.ts';
import type { LockQueue } from '../keys/lock-queue.ts';
import { Lock, type LockOptions } from '../keys/lock.ts';
import { checkName, LEASE_TTL } from '../keys/validate.ts';
import { ANY, optionsCheck } from '../system/check-options.ts';
import { withLock, type HeldLock } from './with-lock.ts';

export interface SemaphoreOptions {
  /** The maximum number of simultaneous holders. All clients of a semaphore must give the same number. */
  readonly permits: number;
  /** How long a permit outlives a dead holder. Default 10 s. */
  readonly ttlMs?: number | undefined;
}

/** One of a semaphore's permits. It is held, lost and released as a lock is. */
export type Permit = Lock;

const checkSemaphoreOptions = optionsCheck<SemaphoreOptions>({ permits: ANY, ttlMs: LEASE_TTL });

/** A lock for up to `permits` holders, granted in order of arrival. */
export class Semaphore {
  readonly name: string;
  readonly permits: number;
  readonly #queue: LockQueue;
  readonly #ttlMs: number | undefined;
  /** The value of each key in the queue. Clients compare it to check that they all use the same number of permits. */
  readonly #value: string;

  /** @internal */
  constructor(queue: LockQueue, options: SemaphoreOptions) {
    checkName(queue.name, 'a semaphore');
    const { permits = 0, ttlMs } = (options as Partial<SemaphoreOptions> | null | undefined) ?? {};
    checkSemaphoreOptions('semaphore', options);
    if (!Number.isSafeInteger(permits) || permits < 1)
      throw invalidArgument('expected the options of a semaphore to have permits, a whole number from 1');
    this.name = queue.name;
    this.permits = permits;
    this.#ttlMs = ttlMs;
    this.#value = `permits=${permits}`;
    this.#queue = {
      ...queue,
      semaphore: { permits, value: this.#value, mismatch: (value) => this.#mismatch(value) },
    };
  }

  /** Waits for a permit, by default without a time limit, and holds it until it is released. */
  async acquire(options: LeaseOptions = {}): Promise<Permit> {
    return await Lock.acquire(this.#queue, this.#lockOptions('acquire', options));
  }

  /** A permit if one is free now, and otherwise null. */
  async tryAcquire(options: LeaseOptions = {}): Promise<Permit | null> {
    return await Lock.tryAcquire(this.#queue, this.#lockOptions('tryAcquire', options));
  }

  /** Runs a function with a permit, as `withLock` does with a lock. */
  async withPermit<Result>(
    run: (permit: HeldLock) => Promise<Result> | Result,
    options: LeaseOptions = {},
  ): Promise<Result> {
    return await withLock(this.#queue, run, this.#lockOptions('withPermit', options));
  }

  #lockOptions(method: string, options: LeaseOptions): LockOptions {
    checkLease(method, options);
    const { ttlMs = this.#ttlMs, timeoutMs, signal } = options;
    return { timeoutMs, signal, ttlMs, value: this.#value };
  }

  #mismatch(value: string): SeaworthyError {
    const theirs = /^permits=(\d+)$/.exec(value)?.[1];
    return invalidArgument(
      theirs === undefined
        ? `${this.name} is in use as a lock or an election, not as a semaphore`
        : `the semaphore ${this.name} is in use with permits: ${theirs}, not ${this.permits}`,
    );
  }
}
