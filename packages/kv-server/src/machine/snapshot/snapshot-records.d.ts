import type { RecordPage } from '../keys/record-page.ts';
/** A snapshot that is not what the state machine wrote. */
export declare class SnapshotError extends Error {
    readonly name = "SnapshotError";
    readonly code = "corrupt_snapshot";
    readonly retryable = false;
    constructor(message: string, options?: {
        cause?: unknown;
    });
}
export declare const FORMAT = "seaworthy-kv";
export declare const FORMAT_VERSION = 2;
export declare const RECORD: {
    readonly header: 1;
    readonly key: 2;
    readonly session: 3;
    readonly answer: 4;
    readonly end: 5;
    readonly lease: 6;
    readonly leasedKey: 7;
    readonly change: 8;
    readonly inheritedLease: 9;
};
/** A number is a float64, little-endian. */
export declare const NUMBER_BYTES = 8;
/** Puts records behind one another, in chunks. */
export declare class RecordWriter {
    #private;
    /** Chunks have `chunkBytes`, and as many more as the last record takes. */
    constructor(chunkBytes: number);
    /** Whether the chunk is large enough to be taken. */
    get isFull(): boolean;
    /** CRC-32 of all records so far. */
    get checksum(): number;
    /** Adds a record whose body is `numbers` and then `bytes`. */
    add(type: number, numbers: readonly number[], bytes: Uint8Array): void;
    /** Adds the key, value and history that are on a page, without an object for each: there may be millions. */
    addKey(type: number, page: RecordPage, offset: number): void;
    /** Returns the bytes added since the last call. */
    take(): Uint8Array;
}
export interface SnapshotRecord {
    readonly type: number;
    readonly body: Buffer;
    /** CRC-32 of all records before this one. */
    readonly checksumBefore: number;
}
/** Cuts chunks of any size into records. */
export declare class RecordReader {
    #private;
    push(chunk: Uint8Array): Generator<SnapshotRecord, void, undefined>;
    /** Asserts that nothing is left over. */
    end(): void;
}
//# sourceMappingURL=snapshot-records.d.ts.map