import type { Journal } from './journal.ts';
import type { KeyDirectory } from './key-directory.ts';
import { type RecordPages } from './record-pages.ts';
/** How many old changes to forget after a revision of so many `changes` and `bytes`: more than it added, so that no backlog grows. */
export declare function changesToForget(changes: number, bytes: number): number;
/** Compacts pages in proportion to a revision of so many `changes` and `bytes`. History is released up to `forgotten`. */
export declare function compactSome(records: RecordPages, keys: KeyDirectory, journal: Journal, forgotten: number, changes: number, bytes: number): void;
/** Removes the oldest change from the journal, and releases the records that only it needed. `forgotten` is its revision. */
export declare function releaseOldest(records: RecordPages, keys: KeyDirectory, journal: Journal, forgotten: number): void;
//# sourceMappingURL=reclaim.d.ts.map