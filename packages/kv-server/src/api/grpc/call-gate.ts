import {
  SHORT_ANSWER_BYTES,
  type OutputAccount,
  type OutputGate,
  type OutputKind,
} from '../../admission/output-account.ts';
import { Semaphore, type Waiter } from '../../admission/semaphore.ts';

/** A query with a longer answer counts as a list. A full page is longer, however short its keys are. */
export const LIST_BYTES = 65_536;
/** How many lists a connection sends at once. */
export const MAX_LISTS = 16;
/** Writes wait while this much is unsent or expected. They need several in flight to share a sync. */
const FULL_FOR_WRITES_BYTES = 4 * 1_048_576;

/** The queues of one connection for calls whose answers take memory before they are encoded. */
export class CallQueues {
  readonly output: OutputAccount | undefined;
  /**
   * No account shows the memory of a list that has begun. The next one therefore begins when the others have selected their
   * keys, and only if the node still has memory to spare.
   */
  readonly lists: Semaphore;
  /** Writes that return stored values. */
  readonly writes: Semaphore;
  /** The lists that have selected their keys. */
  sending = 0;

  constructor(output: OutputAccount | undefined, unsentBytes: () => number) {
    this.output = output;
    this.lists = new Semaphore(
      (begun) =>
        begun === 0 ||
        (begun === this.sending && begun < MAX_LISTS && output?.budget.hasSpareMemory !== false),
    );
    this.writes = new Semaphore((expected) => expected + unsentBytes() < FULL_FOR_WRITES_BYTES);
  }
}

/** The place of one unary call in the queues of its connection. */
export class CallGate implements OutputGate {
  /** Whether the call waits for room for its answer, which does not count towards the server's timeout. */
  isWaiting = false;
  readonly #queues: CallQueues;
  #list: 'none' | 'selecting' | 'sending' = 'none';
  #expectedBytes = 0;
  #isClosed = false;

  constructor(queues: CallQueues) {
    this.#queues = queues;
  }

  /** Whether other calls wait for the end of this one. */
  get delaysOthers(): boolean {
    const { lists, writes } = this.#queues;
    return (this.#list === 'sending' && lists.waiting > 0) || (this.#expectedBytes > 0 && writes.waiting > 0);
  }

  admits(bytes: number, kind?: OutputKind): boolean {
    if (this.#beginsList(bytes, kind)) {
      if (!this.#queues.lists.tryTake(1)) return false;
      this.#list = 'selecting';
    }
    return this.#queues.output?.admits(bytes, kind) ?? true;
  }

  wait(bytes: number, run: Waiter, kind?: OutputKind): void {
    const beginsList = this.#beginsList(bytes, kind);
    const resume: Waiter = (isWanted) => {
      if (beginsList) this.#list = 'selecting';
      this.#endWait();
      run(isWanted);
    };
    this.isWaiting = true;
    if (beginsList) this.#queues.lists.take(resume, 1);
    else this.#queues.output?.wait(bytes, resume, kind);
  }

  /** Counts the expected answer of a write until the call's end or its next write. Null if there is no need to wait. */
  expect(bytes: number): Promise<void> | null {
    this.#releaseExpected();
    if (bytes < SHORT_ANSWER_BYTES) return null;
    this.isWaiting = true;
    const resume = (): null => {
      this.#expectedBytes += bytes;
      this.#endWait();
      return null;
    };
    return this.#queues.writes.acquire(bytes)?.then(() => void resume()) ?? resume();
  }

  beginSending(): void {
    if (this.#list !== 'selecting') return;
    this.#list = 'sending';
    this.#queues.sending++;
    this.#queues.lists.release();
  }

  close(): void {
    const list = this.#list;
    this.#list = 'none';
    this.#isClosed = true;
    if (list === 'sending') this.#queues.sending--;
    if (list !== 'none') this.#queues.lists.release(1);
    this.#releaseExpected();
  }

  #beginsList(bytes: number, kind: OutputKind | undefined): boolean {
    return kind === 'query' && bytes > LIST_BYTES && this.#list === 'none' && !this.#isClosed;
  }

  #endWait(): void {
    this.isWaiting = false;
    if (this.#isClosed) this.close();
  }

  #releaseExpected(): void {
    const bytes = this.#expectedBytes;
    this.#expectedBytes = 0;
    if (bytes > 0) this.#queues.writes.release(bytes);
  }
}
