import type { Socket } from 'node:net';

import { resetConnection, type SendQueues } from '../util/send-queues.ts';
import { writeInSlices } from '../util/write-in-slices.ts';
import type { OutputBudget } from './output-budget.ts';
import type { Waiter } from './semaphore.ts';

/** A shorter answer is written at once, so it need not be held before it counts in its socket. */
export const SHORT_ANSWER_BYTES = 4_096;
/** The longest single write. */
export const SLICE_BYTES = 262_144;
export const UNREAD_MS = 5_000;
/** A TLS connection keeps a buffer of this size anyway, and one as large as its longest write. */
const MIN_TLS_SLICE_BYTES = 16_000;

const accounts = new WeakMap<object, OutputAccount>();

export function openAccount(socket: Socket, budget: OutputBudget): void {
  accounts.set(socket, new OutputAccount(socket, budget));
}

/** Undefined for a connection that no listener of the server has accepted. */
export function outputOf(socket: object): OutputAccount | undefined {
  return accounts.get(socket);
}

/** The bytes that wait for one client, below all APIs: those in its socket, and those that an API holds for it. */
export class OutputAccount {
  /** Set by a protocol whose own flow control stops the whole connection. */
  isBlocked = false;
  /** When a check last found that the client had sent something. */
  heardAt = -Infinity;
  readonly budget: OutputBudget;
  readonly #socket: Socket;
  /** Answers that wait for the budget, the oldest first. */
  readonly #waiting: { readonly bytes: number; readonly run: Waiter }[] = [];
  #bytes = 0;
  #held = 0;
  #inSocket = 0;
  #heard = 0;
  /** The bytes that the kernel has taken, and those of them that count as unsent. */
  #written = 0;
  #inKernel = 0;
  #expected: { readonly by: number; readonly sent: number } | null = null;
  #isAdmitted = false;
  #isClosed = false;

  constructor(socket: Socket, budget: OutputBudget) {
    this.#socket = socket;
    this.budget = budget;
    budget.accounts.add(this);
    const tlsSlice = (): number => Math.min(SLICE_BYTES, Math.max(MIN_TLS_SLICE_BYTES, budget.fairShare));
    writeInSlices(socket, 'encrypted' in socket ? tlsSlice : () => SLICE_BYTES, (bytes) => {
      this.#written += bytes;
      if (budget.countsKernel) this.#inKernel += bytes;
      budget.onSent(bytes);
      this.hold(0);
    });
    socket.once('close', () => this.#close());
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  get isEmpty(): boolean {
    return this.#bytes <= this.budget.fairShare;
  }

  /** Counts `bytes` that an API keeps for the client. A negative number releases them. */
  hold(bytes: number): void {
    this.#held += bytes;
    // An API releases what it has written, so the socket need not be asked for each answer that is added.
    if (bytes <= 0) this.#inSocket = this.#socket.writableLength;
    const total = this.#isClosed ? 0 : this.#held + this.#inSocket + this.#inKernel;
    if (total !== this.#bytes) this.budget.add(total - this.#bytes);
    this.#bytes = total;
  }

  /** Whether an answer of `bytes` may be encoded now. If not, its producer discards it and calls {@link wait}. */
  admits(bytes: number): boolean {
    const isAdmitted = this.#isAdmitted;
    this.#isAdmitted = false;
    return (
      isAdmitted ||
      this.#bytes + bytes <= this.budget.fairShare ||
      (!this.#isClosed && this.budget.take(bytes))
    );
  }

  /** Calls `run(true)` when the producer should ask {@link admits} again, and `run(false)` if the client is gone. */
  wait(bytes: number, run: Waiter): void {
    if (this.#isClosed) return run(false);
    this.#waiting.push({ bytes, run });
    this.budget.enqueue(this);
  }

  /** Resolves when an answer of `bytes` may be encoded. */
  async admitted(bytes: number): Promise<void> {
    if (this.admits(bytes)) return;
    await new Promise((resolve) => this.wait(bytes, () => resolve(this.admits(bytes))));
  }

  /** Resumes the answer that has waited longest, and returns its size. */
  admitNext(): number {
    const next = this.#waiting.shift();
    this.#isAdmitted = next !== undefined;
    next?.run(true);
    return next?.bytes ?? 0;
  }

  /** Notes what the client has sent and read. It is `unread` if it took neither a slice nor all that waited for `UNREAD_MS`. */
  check(now: number, queues: SendQueues | null): 'reading' | 'unread' {
    if (this.#socket.bytesRead > this.#heard) [this.#heard, this.heardAt] = [this.#socket.bytesRead, now];
    this.#inKernel = queues?.(this.#socket) ?? 0;
    this.hold(0);
    const sent = this.#written - this.#inKernel;
    const isBlocked = this.isBlocked || this.#inSocket + this.#inKernel > 0;
    if (!isBlocked) this.#expected = null;
    else if (this.#expected === null || sent >= this.#expected.sent)
      this.#expected = { by: now + UNREAD_MS, sent: sent + Math.min(this.#bytes, SLICE_BYTES) };
    return this.#expected !== null && now >= this.#expected.by ? 'unread' : 'reading';
  }

  /** Every client takes a lost connection as the signal to reconnect and resume. */
  drop(): void {
    resetConnection(this.#socket);
  }

  #close(): void {
    this.#isClosed = true;
    this.budget.accounts.delete(this);
    this.hold(0);
    // Short answers are still given: the server reads on a lost client's behalf to give up its lock.
    for (const { run } of this.#waiting.splice(0)) run(true);
  }
}
