import type { Cancel, Clock } from '@seaworthy/core';

import type { Caller } from '../auth/caller.ts';
import type { Description } from './description.ts';
import type { ServerCall } from './interceptor.ts';
import type { Operations } from './operations.ts';

/** The argument of the interceptors. */
export function callOf(
  { name, subject = '' }: Description,
  operations: Operations,
  { from, door: api }: Caller,
  user: string | null,
  refuse: ServerCall['refuse'],
): ServerCall {
  const caller = Object.freeze({ user, from, api });
  const { keys } = operations;
  const call = {
    name,
    keys,
    operations: operations.operations,
    ...(subject === '' ? {} : { subject }),
    caller,
    refuse,
  };
  if (operations instanceof LargeOperations)
    Object.defineProperties(call, {
      keys: { enumerable: true, get: () => operations.keys },
      operations: { enumerable: true, get: () => operations.operations },
    });
  return Object.freeze(call);
}

/**
 * The operations of a large request, whose memory is counted while the interceptors use them. An interceptor that hangs
 * must not hold that memory, but keeps its call alive. The call therefore lets go of the operations when the memory is
 * released, and builds them again if they are needed after all.
 */
export class LargeOperations implements Operations {
  readonly #description: Description;
  readonly #clock: Clock;
  #built: Operations | WeakRef<Operations>;
  #releaseMemory: (() => void) | null;
  #cancelTimer: Cancel | null = null;

  constructor(description: Description, clock: Clock, releaseMemory: () => void) {
    this.#description = description;
    this.#clock = clock;
    this.#built = description.build();
    this.#releaseMemory = releaseMemory;
  }

  get keys(): Operations['keys'] {
    return this.#current().keys;
  }

  get operations(): Operations['operations'] {
    return this.#current().operations;
  }

  releaseWithin(ms: number): void {
    this.#cancelTimer = this.#clock.schedule(ms, this.release);
  }

  /** Safe to call twice. */
  readonly release = (): void => {
    const releaseMemory = this.#releaseMemory;
    if (releaseMemory === null) return;
    this.#releaseMemory = null;
    this.#cancelTimer?.();
    // The keys of a revoked lease could not be found again.
    if (!this.#description.hasLeasedKeys) this.#built = new WeakRef(this.#current());
    releaseMemory();
  };

  #current(): Operations {
    if (!(this.#built instanceof WeakRef)) return this.#built;
    const operations = this.#built.deref() ?? this.#description.build();
    this.#built = new WeakRef(operations);
    return operations;
  }
}
