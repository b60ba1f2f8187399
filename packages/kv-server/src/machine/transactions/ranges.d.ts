import { type Action, type KeyItem, type KeyRange, type WrittenOutcome } from '@seaworthy/client/wire';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import type { RecordLocation } from '../keys/record-pages.ts';
/** The keys that a request may still scan, and the bytes that it may still return. */
export interface Budget {
    keys: number;
    bytes: number;
    /** Later versions of keys that reads of the past go through. */
    versions: number;
    /** Whether all replicas must answer alike, those of release 0.1.0 too: only keys that exist count then. */
    readonly isReplicated?: boolean;
}
export declare function itemBytes({ key, value }: KeyItem): number;
/** The keys of a range that exist now, with their records. */
export declare function locationsIn(store: KeyValueStore, range: KeyRange): Iterable<RecordLocation>;
/** Reads a range as far as the budget allows; where there is more, the outcome says where to go on. */
export declare function readRange(store: KeyValueStore, { range, limit, revision, reverse, want }: Extract<Action, {
    do: 'get';
}>, budget: Budget): Extract<WrittenOutcome, {
    did: 'get';
}>;
//# sourceMappingURL=ranges.d.ts.map