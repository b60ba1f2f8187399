// Group commit alone shares a sync only among the writes that arrive during the one before. Clients that each wait for
// their last answer therefore fall into groups, which take turns and pay for a sync each. On a slow disk, or one that allows
// few writes a second, it pays to wait a moment for the clients that were just answered. PostgreSQL's `commit_delay` and the
// journal of ext4 do the same.
import type { Clock, LogWrite } from '@seaworthy/core';

/** The share of a sync's time that a write may wait for others. */
const SHARE_OF_SYNC = 1 / 2;
/** Timers are no finer. So nothing waits on a disk that syncs in less than 2 ms. */
const MIN_WAIT_MS = 1;
/** Long enough for clients nearby to send their next writes. */
const MAX_WAIT_MS = 5;
/** A sync of so many bytes is worth its cost, and larger groups would keep the processes from working side by side. */
const ENOUGH_BYTES = 32 * 1024;

/** Decides how long the next sync waits. It expects as many entries as were in flight at the end of the last one. */
export class CommitDelay {
  readonly #clock: Clock;
  #expected = 0;
  /** The number of entries that wait for the next sync. */
  #entries = 0;
  #bytes = 0;
  #isUrgent = false;
  /** The entries of the sync under way. */
  #syncing = 0;
  #endWait: (() => void) | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Counts a call of the log. `write` is null for a call that is not an append. Only plain entries may wait. */
  add(write: LogWrite | null): void {
    if (write === null || write.hardState !== null || write.entries.length === 0) this.#isUrgent = true;
    else {
      this.#entries += write.entries.length;
      for (const { data } of write.entries) this.#bytes += data.byteLength;
    }
    if (this.#isComplete) this.#endWait?.();
  }

  /** Resolves when the next sync should begin; null if it should begin now. `syncMs`: how long syncs have taken lately. */
  wait(syncMs: number): Promise<void> | null {
    const waitMs = Math.min(syncMs * SHARE_OF_SYNC, MAX_WAIT_MS);
    if (this.#isComplete || waitMs < MIN_WAIT_MS) return null;
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#endWait = null;
        resolve();
      };
      const cancel = this.#clock.schedule(waitMs, end);
      this.#endWait = end;
    });
  }

  /** Call when a sync begins. It covers all waiting entries. */
  syncBegins(): void {
    this.#syncing = this.#entries;
    this.#entries = 0;
    this.#bytes = 0;
    this.#isUrgent = false;
  }

  syncEnded(): void {
    this.#expected = this.#syncing + this.#entries;
  }

  get #isComplete(): boolean {
    return this.#isUrgent || this.#entries >= this.#expected || this.#bytes >= ENOUGH_BYTES;
  }
}
