import { type ErrorCode, type Reply, type WrittenOutcome } from '@seaworthy/client/wire';
/** Converts a `Refused` or a `WireError` to a reply; rethrows any other error. */
export declare function refusalOf(error: unknown): Reply;
export declare function refusal(code: ErrorCode, message: string, since?: number): Reply;
/** The reply to a transaction. */
export declare function resultOf(succeeded: boolean, revision: number, outcomes: readonly WrittenOutcome[]): Reply;
export declare function tooLarge(bytes: number, limit: number): Reply;
//# sourceMappingURL=replies.d.ts.map