import { type CommandReader, type KeyRange } from '@seaworthy/client/wire';
import type { Leases } from '../leases/leases.ts';
import type { Right, Rights } from './rights.ts';
/** A right that an operation needs on all keys of a range, or on all keys of a lease. */
export type Need = {
    readonly right: Right;
    readonly range: KeyRange;
} | {
    readonly right: Right;
    readonly lease: number;
};
/** The first right that is missing for a command; null if it may be carried out. */
export declare function missingFor(rights: Rights, command: CommandReader, leases: Leases): Need | null;
//# sourceMappingURL=needs.d.ts.map