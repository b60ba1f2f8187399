import { Session, type AnswerFormat } from './session.ts';

/** The sessions of all clients, ordered from least to most recently used. */
export class Sessions<Answer> {
  readonly #format: AnswerFormat<Answer>;
  readonly #byId: Map<number, Session<Answer>>;
  /**
   * The most recently used session, if known. It is the only session whose answers can change without a call to this
   * class.
   */
  #newest: Session<Answer> | null = null;
  /** The memory for the answers of all sessions but the newest. */
  #olderBytes = 0;
  /** A lower bound on the time at which any session was last used. */
  #oldestUse = -Infinity;

  constructor(format: AnswerFormat<Answer>, sessions: Iterable<Session<Answer>> = []) {
    this.#format = format;
    this.#byId = new Map([...sessions].map((session) => [session.id, session]));
    for (const session of this.#byId.values()) this.#olderBytes += memoryOf(session);
  }

  get size(): number {
    return this.#byId.size;
  }

  /** The memory for the answers of all sessions, as all replicas count it. */
  get answerMemoryBytes(): number {
    return this.#olderBytes + memoryOf(this.#newest);
  }

  values(): IterableIterator<Session<Answer>> {
    return this.#byId.values();
  }

  get(id: number): Session<Answer> | undefined {
    return this.#byId.get(id);
  }

  open(id: number, now: number, maxSessions: number, owner: string | null = null): void {
    this.#oldestUse = Math.min(this.#oldestUse, now);
    this.close(id);
    this.#olderBytes = this.answerMemoryBytes;
    this.#newest = new Session(this.#format, id, now, 1, owner);
    this.#byId.set(id, this.#newest);
    this.limit(maxSessions);
  }

  close(id: number): void {
    const session = this.#byId.get(id);
    if (session === undefined) return;
    if (session === this.#newest) this.#newest = null;
    else this.#olderBytes -= memoryOf(session);
    this.#byId.delete(id);
  }

  /** Finds a session and marks it as used at log time `now`. */
  use(id: number, now: number): Session<Answer> | undefined {
    const session = this.#byId.get(id);
    if (session === undefined) return undefined;
    session.lastUsed = now;
    if (session === this.#newest) return session;
    // Reinsert the session. A `Map` iterates in insertion order, so this keeps the sessions in order of use.
    this.#byId.delete(id);
    this.#byId.set(id, session);
    this.#olderBytes = this.answerMemoryBytes - memoryOf(session);
    this.#newest = session;
    return session;
  }

  /** As `Session.remember`, for any open session. It does not count as a use. */
  remember(session: Session<Answer>, sequence: number, answer: Answer): void {
    const before = session.memoryBytes;
    session.remember(sequence, answer);
    this.#recount(session, before);
  }

  /** As `Session.raiseFloor`, for any open session. It does not count as a use. */
  raiseFloor(session: Session<Answer>, floor: number): void {
    const before = session.memoryBytes;
    session.raiseFloor(floor);
    this.#recount(session, before);
  }

  /** Raises a session's floor above all of its answers. */
  forgetAnswers(session: Session<Answer>): void {
    if (session.size === 0) return;
    let highest = 0;
    for (const [sequence] of session.answers()) highest = Math.max(highest, sequence);
    this.raiseFloor(session, highest + 1);
  }

  /** Ends every session that was not used for `ttlMs` of log time. */
  expire(now: number, ttlMs: number): void {
    if (now - this.#oldestUse <= ttlMs) return;
    for (const { id, lastUsed } of this.#byId.values()) {
      this.#oldestUse = lastUsed;
      if (now - lastUsed <= ttlMs) return;
      this.close(id);
    }
    this.#oldestUse = Infinity;
  }

  /** Ends the least recently used sessions until at most `maxSessions` are left. */
  limit(maxSessions: number): void {
    for (const id of this.#byId.keys()) {
      if (this.#byId.size <= maxSessions) return;
      this.close(id);
    }
  }

  /**
   * Ends sessions, least recently used first, until all answers take at most `maxBytes`. A session that uses less
   * memory than the average is spared, because its client is not the cause of the shortage.
   */
  limitAnswers(maxBytes: number): void {
    while (this.answerMemoryBytes > maxBytes) {
      const average = this.answerMemoryBytes / this.size;
      for (const session of this.#byId.values()) {
        if (memoryOf(session) >= average) this.close(session.id);
        if (this.answerMemoryBytes <= maxBytes) return;
      }
    }
  }

  #recount(session: Session<Answer>, bytesBefore: number): void {
    if (session !== this.#newest) this.#olderBytes += session.memoryBytes - bytesBefore;
  }
}

function memoryOf<Answer>(session: Session<Answer> | null): number {
  return session === null ? 0 : session.memoryBytes;
}
