import { encodeCommand, encodeTransaction } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';

/** Fewer keys than this are sorted in under a millisecond. */
const FEW = 1_000;
/** The time slice per tick of the event loop. */
const TICK_MS = 2;

/**
 * Builds a large store's sorted index incrementally before the first range request, without blocking the event loop. A
 * transaction waits until a log entry has told all replicas to build their own indexes. Otherwise, all replicas would
 * stall when they apply the transaction.
 */
export class SortedIndexBuilder {
  readonly #clock: Clock;
  readonly #machine: KvStateMachine;
  readonly #replicate: (done: () => void) => void;
  /** The transactions that are waiting for the log entry that tells all replicas to build their indexes. */
  #awaitingReplication: (() => void)[] = [];
  #waiting: (() => void)[] = [];
  #isWorking = false;

  /**
   * `replicate` writes an empty transaction into the log, and calls `done` when it is applied here, or was
   * refused.
   */
  constructor(clock: Clock, machine: KvStateMachine, replicate: (done: () => void) => void) {
    this.#clock = clock;
    this.#machine = machine;
    this.#replicate = replicate;
    machine.onOrder = () => this.#begin();
  }

  /** Calls `run` once the local index is built; usually at once. */
  whenReady(run: () => void): void {
    const { store } = this.#machine;
    if (store.keys.isInOrder || store.keys.size < FEW) return run();
    this.#waiting.push(run);
    this.#begin();
  }

  /** Calls `run` once the local index is built and all replicas have been told to build theirs. */
  whenAllReady(run: () => void): void {
    if (this.#machine.keepsOrder) return this.whenReady(run);
    this.#awaitingReplication.push(run);
    if (this.#awaitingReplication.length > 1) return;
    this.#replicate(() => {
      // Continue even if the entry was refused. The waiting transactions will then either be refused too, or make the
      // replicas sort their keys on demand.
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
    // Look up the store at each step, because a snapshot may replace it between two steps.
    while (!this.#machine.store.keys.prepareOrder()) {
      if (this.#clock.monotonicNow() - began < TICK_MS) continue;
      this.#clock.defer(() => this.#continue());
      return;
    }
    this.#isWorking = false;
    for (const run of this.#waiting.splice(0)) run();
  }
}

/** The command that tells all replicas to build their index. */
export function emptyTransaction(): Uint8Array {
  return encodeCommand({ op: 'txn', body: encodeTransaction({ if: [], then: [], else: [] }) });
}
