import type { Cancel, Clock, NodeId } from '@seaworthy/core';

/** The gate reopens by itself after this time, which is longer than a transfer of leadership may take. */
const MAX_CLOSED_MS = 2000;

/**
 * Holds back requests while the leader hands over its leadership. Raft refuses a write during a transfer, and loses
 * track of a write that was forwarded just before the transfer. Only a client with a session could safely retry such a
 * write, and etcd's clients never retry a write.
 */
export class HandoverGate {
  readonly #clock: Clock;
  #closed: { readonly by: NodeId; readonly cancel: Cancel } | null = null;
  #inFlight = 0;
  readonly #whenOpen: (() => void)[] = [];
  readonly #whenDrained: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isClosed(): boolean {
    return this.#closed !== null;
  }

  /** Resolves when the gate opens; call only while it is closed. */
  opened(): Promise<void> {
    return new Promise((resolve) => this.#whenOpen.push(resolve));
  }

  /**
   * Runs `request` once the gate is open. Requests run in the order of the calls. A request counts as in flight until
   * {@link leave} is called.
   */
  enter(request: () => void): void {
    if (this.isClosed) return void this.#whenOpen.push(() => this.enter(request));
    this.#inFlight++;
    request();
  }

  leave(): void {
    if (--this.#inFlight > 0 || this.#whenDrained.length === 0) return;
    for (const resolve of this.#whenDrained.splice(0)) resolve();
  }

  /**
   * Closes the gate until a node other than `leader` leads. The transfer may begin `leadMs` from now. Resolves when
   * the requests that have already passed the gate are answered.
   */
  async close(leader: NodeId, leadMs = 0): Promise<void> {
    this.#closed?.cancel();
    this.#closed = { by: leader, cancel: this.#clock.schedule(leadMs + MAX_CLOSED_MS, () => this.open()) };
    if (this.#inFlight > 0) await new Promise<void>((resolve) => this.#whenDrained.push(resolve));
  }

  onLeader(leader: NodeId | null): void {
    if (leader !== null && leader !== this.#closed?.by) this.open();
  }

  open(): void {
    this.#closed?.cancel();
    this.#closed = null;
    for (const resolve of this.#whenOpen.splice(0)) resolve();
  }
}
