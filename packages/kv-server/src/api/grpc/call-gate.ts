import type { ListReservation } from '../../admission/list-memory.ts';
import {
  SHORT_ANSWER_BYTES,
  type OutputAccount,
  type OutputGate,
  type OutputKind,
} from '../../admission/output-account.ts';
import { Semaphore, type Waiter } from '../../admission/semaphore.ts';

/** How many lists a connection sends at once. */
export const MAX_LISTS = 16;
/**
 * Writes wait while this many bytes of answers are unsent or expected. The limit must allow several writes in flight,
 * so that they can share a sync.
 */
const FULL_FOR_WRITES_BYTES = 4 * 1_048_576;

/** The queues of one connection for calls whose answers take memory before they are encoded. */
export class CallQueues {
  readonly output: OutputAccount | undefined;
  /**
   * Admits lists, which are reads with long answers. The next list begins only when the others have selected their
   * keys, and only if the node still has memory to spare, so that one connection cannot take all memory for lists.
   */
  readonly lists: Semaphore;
  /** Writes that return stored values. */
  readonly writes: Semaphore;
  /** The number of lists that have selected their keys. */
  sending = 0;
  /** The writes that have left their queue, and have no answer from the cluster yet. */
  readonly unansweredWrites = new Set<CallGate>();
  /** Whether the cluster has answered any of `unansweredWrites` since the last {@link checkWrites}. */
  hasAnsweredWrite = false;
  /** Whether the queue of writes is stalled by the cluster, and not by the client. */
  areWritesStuck = false;

  constructor(output: OutputAccount | undefined, unsentBytes: () => number) {
    this.output = output;
    this.lists = new Semaphore((begun) => begun === this.sending && !this.isFull);
    this.writes = new Semaphore((expected) => expected + unsentBytes() < FULL_FOR_WRITES_BYTES);
  }

  /** Whether the next list must wait until one of the current lists has been sent. */
  get isFull(): boolean {
    return this.sending >= MAX_LISTS || (this.sending > 0 && this.output?.budget.hasSpareMemory === false);
  }

  /** Updates `areWritesStuck`. Call it before each check of the calls' timeouts. */
  checkWrites(): void {
    this.areWritesStuck =
      !this.hasAnsweredWrite && [...this.unansweredWrites].some((gate) => !gate.isWaiting);
    this.hasAnsweredWrite = false;
  }
}

/** Tracks the position of one unary call in the queues of its connection. */
export class CallGate implements OutputGate {
  delayedReads = 0;
  readonly #queues: CallQueues;
  #waitsFor: 'output' | 'lists' | 'writes' | null = null;
  #list: 'none' | 'selecting' | 'sending' = 'none';
  #expectedBytes = 0;
  #kept: { readonly reservation: ListReservation; readonly release: () => void } | null = null;
  #isClosed = false;

  constructor(queues: CallQueues) {
    this.#queues = queues;
  }

  /**
   * Whether the call is waiting for its turn or for capacity for its answer. Such a wait does not count towards the
   * server's timeout. A wait behind writes that the cluster does not answer does count, because the queued writes would
   * otherwise time out only one after another.
   */
  get isWaiting(): boolean {
    if (this.#waitsFor === 'writes') return !this.#queues.areWritesStuck;
    return this.#waitsFor !== null || this.delayedReads > 0;
  }

  /** Whether other calls are waiting for this call to end. */
  get delaysOthers(): boolean {
    const { lists, writes } = this.#queues;
    if (this.#kept?.reservation.delaysOthers === true) return true;
    if (this.#list === 'sending') return lists.waiting > 0 && this.#queues.isFull;
    return this.#expectedBytes > 0 && writes.waiting > 0;
  }

  admits(bytes: number, kind?: OutputKind): boolean {
    return this.#queues.output?.admits(bytes, kind) ?? true;
  }

  wait(bytes: number, run: Waiter, kind?: OutputKind): void {
    const resume: Waiter = (isWanted) => {
      this.#endWait();
      run(isWanted);
    };
    this.#waitsFor = 'output';
    this.#queues.output?.wait(bytes, resume, kind);
  }

  /** Takes one of the connection's slots for lists, until the call ends. Returns null if there is no need to wait. */
  beginList(): Promise<void> | null {
    return this.#list === 'none' ? this.#acquire('lists', 1, () => (this.#list = 'selecting')) : null;
  }

  /**
   * Reserves capacity for the expected answer of a write, until the call ends or makes its next write. Returns null if
   * there is no need to wait.
   */
  expect(bytes: number): Promise<void> | null {
    this.noteAnswer();
    this.#releaseExpected();
    if (bytes < SHORT_ANSWER_BYTES) return null;
    return this.#acquire('writes', bytes, () => {
      this.#expectedBytes += bytes;
      this.#queues.unansweredWrites.add(this);
    });
  }

  /** Keeps the memory of the call's lists reserved until the call ends, and then calls `release`. */
  keep(reservation: ListReservation, release: () => void): void {
    if (this.#kept !== null) throw new Error('a call has only one response');
    if (this.#isClosed) release();
    else this.#kept = { reservation, release };
  }

  /** Records that the cluster has answered the call's write, if the call made one. */
  noteAnswer(): void {
    if (this.#expectedBytes > 0 && this.#queues.unansweredWrites.delete(this))
      this.#queues.hasAnsweredWrite = true;
  }

  /** From now on, the call's long answer progresses only as fast as the client reads. */
  beginSending(): void {
    this.noteAnswer();
    // Other writes wait for this answer to end only if `MAX_LISTS` such answers are being sent.
    this.#releaseExpected(FULL_FOR_WRITES_BYTES / MAX_LISTS);
    if (this.#list !== 'selecting') return;
    this.#list = 'sending';
    this.#queues.sending++;
    this.#queues.lists.release();
  }

  /** Ends the call. `wasAnswered` tells whether the call ends with an answer from the cluster. */
  close(wasAnswered = false): void {
    if (wasAnswered) this.noteAnswer();
    else if (this.#expectedBytes > 0) this.#queues.unansweredWrites.delete(this);
    const list = this.#list;
    this.#list = 'none';
    this.#isClosed = true;
    this.#kept?.release();
    this.#kept = null;
    if (list === 'sending') this.#queues.sending--;
    if (list !== 'none') this.#queues.lists.release(1);
    this.#releaseExpected();
  }

  #acquire(queue: 'lists' | 'writes', amount: number, onTaken: () => void): Promise<void> | null {
    const resume = (): void => {
      onTaken();
      this.#endWait();
    };
    this.#waitsFor = queue;
    const waiting = this.#queues[queue].acquire(amount);
    if (waiting === null) resume();
    return waiting?.then(resume) ?? null;
  }

  #endWait(): void {
    this.#waitsFor = null;
    if (this.#isClosed) this.close();
  }

  #releaseExpected(keptBytes = 0): void {
    const bytes = Math.max(0, this.#expectedBytes - keptBytes);
    this.#expectedBytes -= bytes;
    if (bytes > 0) this.#queues.writes.release(bytes);
  }
}
