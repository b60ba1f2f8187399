export declare const LENGTH_BYTES = 4;
export declare function encodeBatch(commands: readonly Uint8Array[]): Uint8Array;
export declare function isBatch(entry: Uint8Array): boolean;
/** Where the commands of a batch begin and end, in turn; null where they do not fill it. */
export declare function boundsOf(batch: Uint8Array): number[] | null;
//# sourceMappingURL=batch.d.ts.map