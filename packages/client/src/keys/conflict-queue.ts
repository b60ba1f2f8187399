import { onAbort } from '../util/abort.ts';
import type { Backend } from './backend.ts';
import type { TransactionDeadline } from './transaction-deadline.ts';

/** A transaction's place in the queues of the keys on which it conflicts. */
export interface Ticket {
  readonly names: readonly string[];
  /** When the transaction's function began to run; null while the function is not running. */
  runningSince: number | null;
  /** Ends the current wait. */
  wake: () => void;
}

const queuesOfClients = new WeakMap<Backend, ConflictQueue>();

/**
 * Lets the transactions of one client that conflict on a key run one after another, in FIFO order. A transaction joins
 * the queues of all its keys at once, so there can be no deadlock. The queue only saves retries. Isolation is
 * guaranteed by the conditions of the commit.
 */
export class ConflictQueue {
  readonly #backend: Backend;
  readonly #queues = new Map<string, Set<Ticket>>();

  private constructor(backend: Backend) {
    this.#backend = backend;
  }

  static of(backend: Backend): ConflictQueue {
    const queue = queuesOfClients.get(backend) ?? new ConflictQueue(backend);
    queuesOfClients.set(backend, queue);
    return queue;
  }

  hasAny(names: readonly string[]): boolean {
    return names.some((name) => this.#queues.has(name));
  }

  join(names: readonly string[]): Ticket {
    const ticket = { names, runningSince: null, wake: () => undefined };
    for (const name of names) this.#queues.set(name, (this.#queues.get(name) ?? new Set()).add(ticket));
    return ticket;
  }

  /** Safe to call twice. */
  leave(ticket: Ticket): void {
    for (const name of ticket.names) {
      const queue = this.#queues.get(name);
      queue?.delete(ticket);
      if (queue?.size === 0) this.#queues.delete(name);
    }
    for (const next of this.#ahead(ticket)) next.wake();
  }

  isFirst(ticket: Ticket): boolean {
    return this.#ahead(ticket).length === 0;
  }

  /** Whether the ticket is still queued, and was not evicted. */
  has(ticket: Ticket): boolean {
    return ticket.names.every((name) => this.#queues.get(name)?.has(ticket) === true);
  }

  /**
   * Waits until the ticket is first in its queues, and throws at the deadline. Evicts the ticket at the head of a queue
   * once its function has run for `patienceMs`. Such a function is either slow, or is awaiting the very transaction
   * that waits here.
   */
  async untilFirst(ticket: Ticket, patienceMs: number, deadline: TransactionDeadline): Promise<void> {
    const { clock, end } = this.#backend;
    while (!this.isFirst(ticket)) {
      const delayMs = Math.min(patienceMs, deadline.check());
      const cancels: (() => void)[] = [];
      await new Promise<void>((wake) => {
        ticket.wake = wake;
        cancels.push(clock.schedule(delayMs, wake), onAbort(end, wake));
        if (deadline.signal !== undefined) cancels.push(onAbort(deadline.signal, wake));
      });
      for (const cancel of cancels) cancel();
      const now = clock.monotonicNow();
      for (const first of this.#ahead(ticket))
        if (now - (first.runningSince ?? now) >= patienceMs) this.leave(first);
    }
  }

  /** The tickets at the head of each queue that `ticket` is in, excluding `ticket` itself. */
  #ahead(ticket: Ticket): Ticket[] {
    return ticket.names.flatMap((name) => {
      const [first = ticket] = this.#queues.get(name) ?? [];
      return first === ticket ? [] : [first];
    });
  }
}
