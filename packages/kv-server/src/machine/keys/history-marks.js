/** Checkpoints per retention period. History may be kept one such interval longer than configured. */
const MARKS = 16;
/** Maps log time to revisions, approximately, for compaction by age. */
export class HistoryCheckpoints {
    #marks;
    /** Before this time, {@link advance} has nothing to do. */
    dueAt = 0;
    constructor(marks = []) {
        this.#marks = [...marks];
    }
    get all() {
        return this.#marks;
    }
    /** Advances to `now`. Returns the newest revision that is older than `maxAgeMs`; 0 if there is none. */
    advance(now, revision, maxAgeMs) {
        const last = this.#marks.at(-1);
        if (last === undefined || now >= last.time + maxAgeMs / MARKS)
            this.#marks.push({ time: now, revision });
        let old = 0;
        while (this.#marks[0] !== undefined && now > this.#marks[0].time + maxAgeMs)
            old = this.#marks.shift().revision;
        // The same floating-point sums as above, so that every replica, also one restored from a snapshot, acts
        // at the same log time.
        const [oldest, newest] = [this.#marks[0], this.#marks.at(-1)];
        this.dueAt = Math.min((newest?.time ?? now) + maxAgeMs / MARKS, (oldest?.time ?? now) + maxAgeMs);
        return old;
    }
}
//# sourceMappingURL=history-marks.js.map