import type { Reply } from '@seaworthy/client/wire';
/** A client session: the answers that make retried writes exactly-once (thesis §6.3). */
export declare class Session {
    #private;
    readonly id: number;
    /** The user who owns the session; null if it was opened without authentication. */
    readonly owner: string | null;
    /** Log time of its last use, in milliseconds. */
    lastUsed: number;
    constructor(id: number, lastUsed: number, floor?: number, owner?: string | null);
    /** The client has the answers to all of its sequence numbers below this one. */
    get floor(): number;
    /** The number of answers. */
    get size(): number;
    /** Bytes of values among the answers. */
    get answerBytes(): number;
    /** The remembered reply for `sequence`, if any. */
    answerTo(sequence: number): Reply | undefined;
    /** All answers with their sequence numbers, in the order in which they were given. */
    answers(): Generator<[sequence: number, reply: Reply], void, undefined>;
    remember(sequence: number, reply: Reply): void;
    /** Forgets the answers below `floor`; a floor never goes back. */
    raiseFloor(floor: number): void;
    /** A copy-on-write snapshot of the session. */
    copy(): Session;
}
//# sourceMappingURL=session.d.ts.map