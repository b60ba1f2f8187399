import { Answers } from './answers.js';
/** A client session: the answers that make retried writes exactly-once (thesis §6.3). */
export class Session {
    id;
    /** The user who owns the session; null if it was opened without authentication. */
    owner;
    /** Log time of its last use, in milliseconds. */
    lastUsed;
    #answers;
    /** Whether a copy has the same answers, so that they must not be altered. */
    #isShared = false;
    constructor(id, lastUsed, floor = 1, owner = null) {
        this.id = id;
        this.owner = owner;
        this.lastUsed = lastUsed;
        this.#answers = new Answers(floor);
    }
    /** The client has the answers to all of its sequence numbers below this one. */
    get floor() {
        return this.#answers.floor;
    }
    /** The number of answers. */
    get size() {
        return this.#answers.size;
    }
    /** Bytes of values among the answers. */
    get answerBytes() {
        return this.#answers.bytes;
    }
    /** The remembered reply for `sequence`, if any. */
    answerTo(sequence) {
        const remembered = this.#answers.get(sequence);
        return typeof remembered === 'number' ? changed(remembered) : remembered;
    }
    /** All answers with their sequence numbers, in the order in which they were given. */
    *answers() {
        for (const [sequence] of this.#answers.entries())
            yield [sequence, this.answerTo(sequence)];
    }
    remember(sequence, reply) {
        this.#own().add(sequence, revisionOf(reply) ?? reply);
    }
    /** Forgets the answers below `floor`; a floor never goes back. */
    raiseFloor(floor) {
        if (floor > this.floor)
            this.#own().raiseFloor(floor);
    }
    /** A copy-on-write snapshot of the session. */
    copy() {
        const copy = new Session(this.id, this.lastUsed, this.floor, this.owner);
        copy.#answers = this.#answers;
        copy.#isShared = true;
        this.#isShared = true;
        return copy;
    }
    /** The answers, which may be altered. */
    #own() {
        if (this.#isShared) {
            this.#answers = this.#answers.copy();
            this.#isShared = false;
        }
        return this.#answers;
    }
}
/** The answer to a change that was made at `revision`. */
function changed(revision) {
    return { ok: true, answer: { succeeded: true, revision, current: null, session: 0 } };
}
/** The revision of an answer that {@link changed} gives; null for any other. */
function revisionOf(reply) {
    if (!reply.ok)
        return null;
    const { succeeded, revision, current, session, result } = reply.answer;
    return succeeded && current === null && session === 0 && result === undefined ? revision : null;
}
//# sourceMappingURL=session.js.map