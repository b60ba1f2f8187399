import type { Cancel, Clock } from '@seaworthy/core';
import { alignedDelay } from '@seaworthy/replica/internal';

import type { KvNode } from '../service/kv-node.ts';

const CHECK_MS = 1_000;
/** A node is stalled after this many checks without a successful read. Clients time out after 5 s. */
const STALLED_CHECKS = 5;
/** Hysteresis: only a read that takes fewer checks than this ends a stall. */
const PROMPT_CHECKS = 2;
/** Checks that are left out after a read that succeeded at once. They count towards a stall all the same. */
const SKIPPED_CHECKS = 2;

/**
 * Finds out whether a node serves, by a linearizable read every three seconds, and each second while reads are slow or fail.
 * A node may know its leader and yet answer nothing: its disk hangs, it is far behind or installs a snapshot, or its
 * messages are lost. The read bypasses the queues of clients, and time is counted in checks, so that neither load nor a
 * pause of the process looks like a stall.
 */
export class ReadMonitor {
  readonly #node: Pick<KvNode, 'read'>;
  readonly #clock: Clock;
  readonly #unsubscribe: () => void;
  #cancel: Cancel = () => undefined;
  #isStopped = false;
  #checks = 0;
  /** When the next check is due, unless it is left out. */
  #dueAt: number;
  /** The time at which the first read succeeded. */
  #firstAt: number | null = null;
  /** The check at which the latest read succeeded. */
  #latestAt = 0;
  #isReading = false;
  #isStalled = false;

  constructor(node: Pick<KvNode, 'read' | 'subscribe'>, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
    this.#dueAt = clock.monotonicNow() + CHECK_MS;
    this.#schedule(0);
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

  /** How long ago the first read succeeded, in milliseconds; 0 if none has. */
  get sinceFirstMs(): number {
    return this.#firstAt === null ? 0 : this.#clock.monotonicNow() - this.#firstAt;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
    this.#unsubscribe();
  }

  #schedule(skipped: number): void {
    this.#cancel();
    if (this.#isStopped) return;
    const delayMs = Math.ceil(this.#dueAt + skipped * CHECK_MS - this.#clock.monotonicNow());
    this.#cancel = this.#clock.schedule(Math.max(0, delayMs), () => this.#check(skipped));
  }

  #check(skipped: number): void {
    this.#dueAt = Math.floor(this.#clock.monotonicNow()) + alignedDelay(this.#clock, CHECK_MS);
    this.#schedule(0);
    this.#checks += 1 + skipped;
    if (this.#checks - this.#latestAt > STALLED_CHECKS) this.#isStalled = true;
    this.#read(false);
  }

  /** `hasNewLeader`: a read that is still open went to another leader, and is not waited for. */
  #read(hasNewLeader: boolean): void {
    if (this.#isReading && !hasNewLeader) return;
    const begunAt = this.#checks;
    this.#isReading = true;
    this.#node.read(({ ok }) => {
      this.#isReading = false;
      if (!ok) return;
      this.#firstAt ??= this.#clock.monotonicNow();
      this.#latestAt = this.#checks;
      if (this.#checks - begunAt < PROMPT_CHECKS) this.#isStalled = false;
      if (this.#checks === begunAt) this.#schedule(SKIPPED_CHECKS);
    });
  }
}
