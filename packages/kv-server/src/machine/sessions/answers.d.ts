import type { Reply } from '@seaworthy/client/wire';
/**
 * A remembered answer. Nearly all say no more than that a change was made, and are kept as its revision: an object for each
 * would live just long enough to be copied by the garbage collector.
 */
export type Remembered = number | Reply;
/**
 * A session's answers by sequence number, in the order in which they were given. The numbers are mostly
 * consecutive, so the answers live in a ring buffer: a `Map` would account for a third of the cost of a put.
 */
export declare class Answers {
    #private;
    constructor(floor: number);
    /** The lowest sequence number that can have an answer. */
    get floor(): number;
    get size(): number;
    /** Bytes of values among them. */
    get bytes(): number;
    get(sequence: number): Remembered | undefined;
    /** Adds the answer for a sequence number that has none yet. */
    add(sequence: number, answer: Remembered): void;
    /** Forgets those below `floor`, which never goes back. */
    raiseFloor(floor: number): void;
    /** All of them with their numbers, in the order in which they were given. */
    entries(): Generator<[sequence: number, answer: Remembered], void, undefined>;
    copy(): Answers;
}
//# sourceMappingURL=answers.d.ts.map