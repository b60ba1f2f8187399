import type { ErrorCode } from '@seaworthy/client/wire';
/** A command was refused and had no effect. Every replica reaches the same result. */
export declare class Refused extends Error {
    readonly name = "Refused";
    readonly code: ErrorCode;
    /** With `compacted`: the first revision that can still be read. */
    readonly since: number | undefined;
    constructor(code: ErrorCode, message: string, since?: number);
}
//# sourceMappingURL=refused.d.ts.map