import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import type { KvNode } from '../service/kv-node.ts';

const CHECK_MS = 1_000;
/** A node is stalled after this many checks without a successful read. Clients time out after 5 s. */
const STALLED_CHECKS = 5;
/** Hysteresis: only a read that takes fewer checks than this ends a stall. */
const PROMPT_CHECKS = 2;

/**
 * Finds out whether a node serves, by a linearizable read each second. A node may know its leader and yet answer
 * nothing: its disk hangs, it is far behind or installs a snapshot, or its messages are lost. The read bypasses the
 * queues of clients, and time is counted in checks, so that neither load nor a pause of the process looks like a stall.
 */
export class ReadMonitor {
  readonly #node: Pick<KvNode, 'read'>;
  readonly #cancel: Cancel;
  readonly #unsubscribe: () => void;
  #checks = 0;
  /** The checks at which the first and the latest read succeeded. */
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

  /** `hasNewLeader`: a read that is still open went to another leader, and is not waited for. */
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
