import type { KvStateMachine } from '../../machine/kv-state-machine.ts';

/**
 * Pins the MVCC history, which protects it from compaction. An etcd range is one response, but the server reads it in
 * many pages. A compaction between two pages would otherwise discard the revision that is being read.
 */
export class HistoryPins {
  readonly #machine: KvStateMachine;
  /** The number of pins at each revision, the oldest first. */
  readonly #pins = new Map<number, number>();

  constructor(machine: KvStateMachine) {
    this.#machine = machine;
  }

  /**
   * Pins the history while `run` runs. `run` must not wait for a client: every version overwritten meanwhile
   * stays in memory.
   */
  async during<Result>(run: () => Promise<Result>): Promise<Result> {
    const pin = this.pin();
    try {
      return await run();
    } finally {
      this.unpin(pin);
    }
  }

  /** Pins the history until {@link unpin} is called with the returned revision. */
  pin(): number {
    const { since } = this.#machine.store;
    this.#pins.set(since, (this.#pins.get(since) ?? 0) + 1);
    this.#updateStore();
    return since;
  }

  unpin(since: number): void {
    const others = (this.#pins.get(since) ?? 0) - 1;
    if (others > 0) this.#pins.set(since, others);
    else this.#pins.delete(since);
    this.#updateStore();
  }

  #updateStore(): void {
    this.#machine.store.heldFrom = this.#pins.keys().next().value ?? Infinity;
  }
}
