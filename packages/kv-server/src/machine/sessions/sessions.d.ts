import { Session } from './session.ts';
/** The sessions of all clients, the one that was used least recently first. */
export declare class Sessions {
    #private;
    constructor(sessions?: Iterable<Session>);
    get size(): number;
    /** The memory for the answers of all sessions, as all replicas count it. */
    get answerMemoryBytes(): number;
    values(): IterableIterator<Session>;
    get(id: number): Session | undefined;
    open(id: number, now: number, maxSessions: number, owner?: string | null): void;
    close(id: number): void;
    /** Finds a session and marks it as used at log time `now`. */
    use(id: number, now: number): Session | undefined;
    /** Ends every session that was not used for `ttlMs` of log time. */
    expire(now: number, ttlMs: number): void;
    /** Ends those used least recently until no more than `maxSessions` are left. */
    limit(maxSessions: number): void;
    /**
     * Ends sessions until the answers of all take no more than `maxBytes`, the one used least recently first. A session that keeps less
     * than the average stays: its client is not the cause.
     */
    limitAnswers(maxBytes: number): void;
}
//# sourceMappingURL=sessions.d.ts.map