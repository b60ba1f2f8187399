import type { KeyRange } from '@seaworthy/client/wire';
export type Right = 'read' | 'write';
/** What a role may do with a range of keys. */
export interface Permission {
    readonly range: KeyRange;
    readonly read: boolean;
    readonly write: boolean;
}
/** As bytes, or with one character per byte. */
type Key = Uint8Array | string;
/** A user's effective rights. Every replica checks every write, so a check is a binary search. */
export declare class Rights {
    #private;
    /** Whether everything is allowed. */
    readonly isRoot: boolean;
    constructor(isRoot: boolean, permissions: readonly Permission[]);
    /** Whether the right holds for every key of the range, those included that do not exist. */
    has(right: Right, range: KeyRange): boolean;
    /** {@link has} for a single key. */
    hasKey(right: Right, key: Key): boolean;
}
export {};
//# sourceMappingURL=rights.d.ts.map