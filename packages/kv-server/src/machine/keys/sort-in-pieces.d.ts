/** An incremental merge sort that yields after each piece, so that it does not block the event loop. */
export declare function sortInPieces(items: Float64Array, compare: (a: number, b: number) => number): Generator<void, Float64Array, undefined>;
//# sourceMappingURL=sort-in-pieces.d.ts.map