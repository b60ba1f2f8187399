import type { Clock } from '@seaworthy/core';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';

/** So few keys are in order in less than a millisecond. */
const FEW = 1_000;
/** Work in one turn of the event loop. */
const TICK_MS = 2;

/**
 * Puts the keys of a large store in order before the first range is asked for: bit by bit, while everything goes on. A transaction
 * waits until the log has told all replicas to do so, for else they would all stand still when they apply it.
 */
export class SortedIndexBuilder {
  readonly #clock: Clock;
  readonly #machine: KvStateMachine;
  readonly #replicate: (done: () => void) => void;
  /** Until the log has told all. */
  #awaitingReplication: (() => void)[] = [];
  #waiting: (() => void)[] = [];
  #isWorking = false;

  /** `replicate` writes an empty transaction into the log, and calls `done` when it is applied here, or was refused. */
  constructor(clock: Clock, machine: KvStateMachine, replicate: (done: () => void) => void) {
    this.#clock = clock;
    this.#machine = machine;
    this.#replicate = replicate;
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
    this.#awaitingReplication.push(run);
    if (this.#awaitingReplication.length > 1) return;
    this.#replicate(() => {
      // Where it was refused, the others will be too, or find out by themselves.
      for (const each of this.#awaitingReplication.splice(0)) this.whenReady(each);
    });
  }

  #begin(): void {
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#clock.defer(() => this.#continue());
  }

  #continue(): void {
    const began = this.#clock.monotonicNow();
    // A snapshot may replace the whole store meanwhile.
    while (!this.#machine.store.keys.prepareOrder()) {
      if (this.#clock.monotonicNow() - began < TICK_MS) continue;
      this.#clock.defer(() => this.#continue());
      return;
    }
    this.#isWorking = false;
    for (const run of this.#waiting.splice(0)) run();
  }
}
