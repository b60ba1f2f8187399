/** A command was refused and had no effect. Every replica reaches the same result. */
export class Refused extends Error {
    name = 'Refused';
    code;
    /** With `compacted`: the first revision that can still be read. */
    since;
    constructor(code, message, since) {
        // The stack trace is never used, so do not capture one.
        const { stackTraceLimit } = Error;
        Error.stackTraceLimit = 0;
        super(message);
        Error.stackTraceLimit = stackTraceLimit;
        this.code = code;
        this.since = since;
    }
}
//# sourceMappingURL=refused.js.map