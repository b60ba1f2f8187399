// With plain group commit, a sync is shared only by the writes that arrived during the previous sync. If each client
// waits for an answer before it writes again, the clients split into groups that take turns, and each group needs its
// own sync. On a slow disk, or a disk that allows few writes per second, it is therefore worth waiting a moment for the
// clients that were just answered. PostgreSQL's `commit_delay` and the journal of ext4 do the same.
import type { Clock, LogWrite } from '@seaworthy/core';

/** How long a write may wait for other writes, as a fraction of the duration of a sync. */
const SHARE_OF_SYNC = 1 / 2;
/** Timers cannot measure less than 1 ms. As a result, writes never wait on a disk that syncs in less than 2 ms. */
const MIN_WAIT_MS = 1;
/** Long enough for clients nearby to send their next writes. */
const MAX_WAIT_MS = 5;
/**
 * A sync begins without further delay once this many bytes are waiting. They justify the cost of a sync, and larger
 * groups would keep the processes from working in parallel.
 */
const ENOUGH_BYTES = 32 * 1024;

/**
 * Decides how long to delay the next sync. It waits for as many entries as were in flight at the end of the previous
 * sync.
 */
export class CommitDelay {
  readonly #clock: Clock;
  #expected = 0;
  /** The number of entries that wait for the next sync. */
  #entries = 0;
  #bytes = 0;
  #isUrgent = false;
  /** The number of entries in the running sync. */
  #syncing = 0;
  #endWait: (() => void) | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Records a call to the log. `write` is null for a call that is not an append. Only an append of entries without a
   * hard state may be delayed.
   */
  add(write: LogWrite | null): void {
    if (write === null || write.hardState !== null || write.entries.length === 0) this.#isUrgent = true;
    else {
      this.#entries += write.entries.length;
      for (const { data } of write.entries) this.#bytes += data.byteLength;
    }
    if (this.#isComplete) this.#endWait?.();
  }

  /**
   * Returns a promise that resolves when the next sync should begin, or null if it should begin now. `syncMs` is the
   * recent duration of a sync.
   */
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
