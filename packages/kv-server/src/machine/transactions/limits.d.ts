import { type Action, type Transaction } from '@seaworthy/client/wire';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import { Refused } from '../refused.ts';
/** Later versions that reads of the past go through. The default history holds fewer, so reading each key once is never refused. */
export declare const MAX_VERSIONS = 1000000;
/** Bytes of stored values that appends, and puts that keep the value, write again. */
export declare const MAX_COPIED_BYTES: number;
/** Leases have no pages, and every snapshot begins with a copy of all of them. */
export declare const MAX_LEASES = 1000000;
export declare function tooManyVersions(): Refused;
export declare function tooMuchCopied(): Refused;
export declare function tooManyLeases(): Refused;
interface State {
    readonly level: number;
    readonly leases: number;
    readonly store: KeyValueStore;
}
/**
 * Why a transaction must not enter the log of a cluster whose replicas do not enforce these limits yet; null if it may. The server
 * that takes the request estimates the work from its own state.
 */
export declare function whyTooMuchWork(transaction: Transaction, { level, leases, store }: State): Refused | null;
/** The bytes of a stored value that an action would write again. */
export declare function copiedBy(action: Action, store: KeyValueStore): number;
/**
 * Whether the history is limited after a command of this operation, and not only at the end of its entry. An append of one byte leaves
 * a copy of the whole value there, and an entry may hold a thousand of them.
 */
export declare function mayCopyValues(operation: number | undefined, level: number): boolean;
export {};
//# sourceMappingURL=limits.d.ts.map