import { decodeOutcomes, encodeOutcomes, type Action, type Outcome } from '@seaworthy/client/wire';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { readRange } from '../../machine/transactions/ranges.ts';

const PAGE = { keys: 2_000, bytes: 1_048_576, versions: 100_000 } as const;

/**
 * Pins the MVCC history. An etcd range is one response but is read here in many pages, and a compaction
 * between two pages would otherwise discard its revision.
 */
export class HistoryPins {
  readonly #machine: KvStateMachine;
  /** The oldest first. */
  readonly #pins = new Set<{ readonly since: number }>();

  constructor(machine: KvStateMachine) {
    this.#machine = machine;
  }

  /**
   * Pins the history while `run` runs. `run` must not wait for a client: every version overwritten meanwhile
   * stays in memory.
   */
  async during<Result>(run: () => Promise<Result>): Promise<Result> {
    const pin = { since: this.#machine.store.since };
    this.#pins.add(pin);
    this.#updateStore();
    try {
      return await run();
    } finally {
      this.#pins.delete(pin);
      this.#updateStore();
    }
  }

  /**
   * Reads a page from pinned history, without checking permissions: the caller must have done so. Null if a
   * snapshot has replaced the state.
   */
  read(page: Extract<Action, { do: 'get' }>): Outcome | null {
    const { store } = this.#machine;
    if (!store.holds(page.revision)) return null;
    return decodeOutcomes(encodeOutcomes([readRange(store, page, { ...PAGE })]))[0] ?? null;
  }

  #updateStore(): void {
    const [oldest] = this.#pins;
    this.#machine.store.heldFrom = oldest?.since ?? Infinity;
  }
}
