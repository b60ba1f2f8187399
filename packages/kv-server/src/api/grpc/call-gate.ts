import {
  SHORT_ANSWER_BYTES,
  type OutputAccount,
  type OutputGate,
  type OutputKind,
} from '../../admission/output-account.ts';
import { Semaphore, type Waiter } from '../../admission/semaphore.ts';

/** How many lists a connection sends at once. */
export const MAX_LISTS = 16;
/** Writes wait while this much is unsent or expected. They need several in flight to share a sync. */
const FULL_FOR_WRITES_BYTES = 4 * 1_048_576;

/** The queues of one connection for calls whose answers take memory before they are encoded. */
export class CallQueues {
  readonly output: OutputAccount | undefined;
  /**
   * No account includes the memory of a list that is still selecting its keys. The next list therefore begins only
   * when the others have selected their keys, and only if the node still has memory to spare.
   */
  readonly lists: Semaphore;
  /** Writes that return stored values. */
  readonly writes: Semaphore;
  /** The lists that have selected their keys. */
  sending = 0;
  /** The writes that have left their queue, and have no answer from the cluster yet. */
  readonly unansweredWrites = new Set<CallGate>();
  /** Whether the cluster has answered one of them since the last {@link checkWrites}. */
  hasAnsweredWrite = false;
  /** Whether the queue of writes is stalled by the cluster, and not by the client. */
  areWritesStuck = false;

  constructor(output: OutputAccount | undefined, unsentBytes: () => number) {
    this.output = output;
    this.lists = new Semaphore((begun) => begun === this.sending && !this.isFull);
    this.writes = new Semaphore((expected) => expected + unsentBytes() < FULL_FOR_WRITES_BYTES);
  }

  /** Whether the next list must wait for the end of one that is being sent. */
  get isFull(): boolean {
    return this.sending >= MAX_LISTS || (this.sending > 0 && this.output?.budget.hasSpareMemory === false);
  }

  /** Call it before each check of the calls' timeouts. */
  checkWrites(): void {
    this.areWritesStuck =
      !this.hasAnsweredWrite && [...this.unansweredWrites].some((gate) => !gate.isWaiting);
    this.hasAnsweredWrite = false;
  }
}

/** The place of one unary call in the queues of its connection. */
export class CallGate implements OutputGate {
  delayedReads = 0;
  readonly #queues: CallQueues;
  #waitsFor: 'output' | 'lists' | 'writes' | null = null;
  #list: 'none' | 'selecting' | 'sending' = 'none';
  #expectedBytes = 0;
  #isClosed = false;

  constructor(queues: CallQueues) {
    this.#queues = queues;
  }

  /**
   * Whether the call waits for its turn or for room for its answer, which does not count towards the server's timeout. A
   * wait behind writes that get no answer does count, or a queue of them would time out one after another.
   */
  get isWaiting(): boolean {
    if (this.#waitsFor === 'writes') return !this.#queues.areWritesStuck;
    return this.#waitsFor !== null || this.delayedReads > 0;
  }

  /** Whether other calls wait for the end of this one. */
  get delaysOthers(): boolean {
    const { lists, writes } = this.#queues;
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

  /** Takes a place among the lists until the call's end. Null if there is no need to wait. */
  beginList(): Promise<void> | null {
    return this.#list === 'none' ? this.#acquire('lists', 1, () => (this.#list = 'selecting')) : null;
  }

  /** Counts the expected answer of a write until the call's end or its next write. Null if there is no need to wait. */
  expect(bytes: number): Promise<void> | null {
    this.noteAnswer();
    this.#releaseExpected();
    if (bytes < SHORT_ANSWER_BYTES) return null;
    return this.#acquire('writes', bytes, () => {
      this.#expectedBytes += bytes;
      this.#queues.unansweredWrites.add(this);
    });
  }

  /** The cluster has answered the call's write, if there was one. */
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

  /** `wasAnswered`: whether the call ends with an answer of the cluster. */
  close(wasAnswered = false): void {
    if (wasAnswered) this.noteAnswer();
    else if (this.#expectedBytes > 0) this.#queues.unansweredWrites.delete(this);
    const list = this.#list;
    this.#list = 'none';
    this.#isClosed = true;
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
