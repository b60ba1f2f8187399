import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import type { KvNode } from '../service/kv-node.ts';

const CHECK_MS = 1_000;
/** A node is stalled after this many checks without a successful read. Clients time out after 5 s. */
const STALLED_CHECKS = 5;
/** Hysteresis: a stall ends only when a read completes within fewer than this many checks. */
const PROMPT_CHECKS = 2;

/**
 * Determines whether a node is serving, by making a linearizable read every second. A node may know its leader and
 * still answer no requests. For example, its disk may hang, it may be far behind or installing a snapshot, or its
 * messages may be lost.
 *
 * The read bypasses the queues of client requests, so high load does not look like a stall. Time is counted in checks,
 * so a pause of the whole process does not look like a stall either.
 */
export class ReadMonitor {
  readonly #node: Pick<KvNode, 'read'>;
  readonly #cancel: Cancel;
  readonly #unsubscribe: () => void;
  #checks = 0;
  /** The number of checks that had run when the first read and the latest read succeeded. */
  #firstAt: number | null = null;
  #latestAt = 0;
  #isReading = false;
  #isStalled = false;

  constructor(node: Pick<KvNode, 'read' | 'subscribe'>, clock: Clock) {
    this.#node = node;
    this.#cancel = every(clock, CHECK_MS, () => this.#check());
    this.#unsubscribe = node.subscribe((event) => {
      if (event.type === 'role' && event.leader !== null && !this.isServing) this.#read(true);
    });
    this.#read(false);
  }

  get hasRead(): boolean {
    return this.#firstAt !== null;
  }

  get isServing(): boolean {
    return this.hasRead && !this.#isStalled;
  }

  /** About how long ago the first read succeeded, in milliseconds; 0 if none has. */
  get sinceFirstMs(): number {
    return (this.#checks - (this.#firstAt ?? this.#checks)) * CHECK_MS;
  }

  stop(): void {
    this.#cancel();
    this.#unsubscribe();
  }

  #check(): void {
    if (++this.#checks - this.#latestAt > STALLED_CHECKS) this.#isStalled = true;
    this.#read(false);
  }

  /**
   * Starts a read, unless an earlier read is still pending. If `hasNewLeader` is set, the pending read was sent to the
   * previous leader, so a new read starts without waiting for it.
   */
  #read(hasNewLeader: boolean): void {
    if (this.#isReading && !hasNewLeader) return;
    const begunAt = this.#checks;
    this.#isReading = true;
    this.#node.read(({ ok }) => {
      this.#isReading = false;
      if (!ok) return;
      this.#firstAt ??= this.#checks;
      this.#latestAt = this.#checks;
      if (this.#checks - begunAt < PROMPT_CHECKS) this.#isStalled = false;
    });
  }
}
