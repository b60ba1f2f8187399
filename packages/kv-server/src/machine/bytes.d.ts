/** A string of one character per byte; byte strings are ordered as their strings are. */
export declare function keyToString(bytes: Uint8Array): string;
export declare function sameBytes(a: Uint8Array, b: Uint8Array): boolean;
/**
 * The same bytes, fit to be kept for long: a view of a much larger buffer, such as a received frame, would keep all
 * of it alive and is copied.
 */
export declare function detached(bytes: Uint8Array): Uint8Array;
export declare function lengthOf(pieces: readonly Uint8Array[]): number;
//# sourceMappingURL=bytes.d.ts.map