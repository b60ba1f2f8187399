import type { Clock } from '@seaworthy/core';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';

/** So few keys are in order in less than a millisecond. */
const FEW = 1_000;
/** Work in one turn of the event loop. */
const TURN_MS = 2;

/**
 * Puts the keys of a large store in order before the first range is asked for: bit by bit, while everything goes on. A transaction
 * waits until the log has told all replicas to do so, for else they would all stand still when they apply it.
 */
export class OrderKeeper {
  readonly #clock: Clock;
  readonly #machine: KvStateMachine;
  readonly #tellAll: (done: () => void) => void;
  /** Until the log has told all. */
  #untold: (() => void)[] = [];
  #waiting: (() => void)[] = [];
  #isWorking = false;

  /** `tellAll` writes an empty transaction into the log, and calls `done` when it is applied here, or was refused. */
  constructor(clock: Clock, machine: KvStateMachine, tellAll: (done: () => void) => void) {
    this.#clock = clock;
    this.#machine = machine;
    this.#tellAll = tellAll;
    machine.onOrder = () => this.#begin();
  }

  /** Calls `run` when keys are in order here: at once, as a rule. */
  whenReady(run: () => void): void {
    const { store } = this.#machine;
    if (store.keys.isInOrder || store.keys.size < FEW) return run();
    this.#waiting.push(run);
    this.#begin();
  }

  /** Calls `run` when keys are in order here, and about to be so everywhere. */
  whenAllReady(run: () => void): void {
    if (this.#machine.keepsOrder) return this.whenReady(run);
    this.#untold.push(run);
    if (this.#untold.length > 1) return;
    this.#tellAll(() => {
      // Where it was refused, the others will be too, or find out by themselves.
      for (const each of this.#untold.splice(0)) this.whenReady(each);
    });
  }

  #begin(): void {
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#clock.defer(() => this.#goOn());
  }

  #goOn(): void {
    const began = this.#clock.monotonicNow();
    // A snapshot may replace the whole store meanwhile.
    while (!this.#machine.store.keys.prepareOrder()) {
      if (this.#clock.monotonicNow() - began < TURN_MS) continue;
      this.#clock.defer(() => this.#goOn());
      return;
    }
    this.#isWorking = false;
    for (const run of this.#waiting.splice(0)) run();
  }
}
