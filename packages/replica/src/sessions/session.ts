import { Answers } from './answers.ts';

/** How a session keeps its answers in memory. */
export interface AnswerFormat<Answer, Packed = unknown> {
  pack(answer: Answer): Packed;
  unpack(packed: Packed): Answer;
  /** The size in bytes of the values in an answer. All replicas must compute the same size. */
  bytesIn(this: void, packed: Packed): number;
}

/**
 * The memory that an answer takes in addition to its values. All replicas must compute the same sizes, so this number
 * never changes within a feature level.
 */
const ANSWER_OVERHEAD_BYTES = 128;

/** A client session: the answers that make retried writes exactly-once (thesis §6.3). */
export class Session<Answer> {
  readonly id: number;
  /** The user or member for whom the session was opened; null if it is for anyone who knows its id. */
  readonly owner: string | null;
  /** Log time of its last use, in milliseconds. */
  lastUsed: number;
  readonly #format: AnswerFormat<Answer>;
  #answers: Answers<unknown>;
  /** Whether the answers are shared with a copy of the session, so that they must be copied before a change. */
  #isShared = false;

  constructor(
    format: AnswerFormat<Answer>,
    id: number,
    lastUsed: number,
    floor = 1,
    owner: string | null = null,
  ) {
    this.#format = format;
    this.id = id;
    this.owner = owner;
    this.lastUsed = lastUsed;
    this.#answers = new Answers(floor, format.bytesIn);
  }

  /** The client has received the answers for all sequence numbers below this number. */
  get floor(): number {
    return this.#answers.floor;
  }

  /** The number of answers. */
  get size(): number {
    return this.#answers.size;
  }

  /** The total size of the values in the answers. */
  get answerBytes(): number {
    return this.#answers.bytes;
  }

  /** The memory for its answers, as all replicas count it. */
  get memoryBytes(): number {
    return this.size * ANSWER_OVERHEAD_BYTES + this.answerBytes;
  }

  /** The remembered answer for `sequence`, if any. */
  answerTo(sequence: number): Answer | undefined {
    const remembered = this.#answers.get(sequence);
    return remembered === undefined ? undefined : this.#format.unpack(remembered);
  }

  /** All answers with their sequence numbers, in the order in which they were given. */
  *answers(): Generator<[sequence: number, answer: Answer], void, undefined> {
    for (const [sequence] of this.#answers.entries()) yield [sequence, this.answerTo(sequence) as Answer];
  }

  remember(sequence: number, answer: Answer): void {
    this.#own().add(sequence, this.#format.pack(answer));
  }

  /** Forgets the answers below `floor`. The floor never decreases. */
  raiseFloor(floor: number): void {
    if (floor > this.floor) this.#own().raiseFloor(floor);
  }

  /** A copy-on-write snapshot of the session. */
  copy(): Session<Answer> {
    const copy = new Session(this.#format, this.id, this.lastUsed, this.floor, this.owner);
    copy.#answers = this.#answers;
    copy.#isShared = true;
    this.#isShared = true;
    return copy;
  }

  /** Returns the answers in a form that may be changed. If they are shared, they are copied first. */
  #own(): Answers<unknown> {
    if (this.#isShared) {
      this.#answers = this.#answers.copy();
      this.#isShared = false;
    }
    return this.#answers;
  }
}
