import { type TraceContext } from '@seaworthy/client/wire';
export declare function encodeTraces(contexts: readonly Uint8Array[]): Uint8Array;
/** Whether the command that begins at `start` only names traces. */
export declare function isTraces(entry: Uint8Array, start: number): boolean;
/** The trace contexts of an entry's traced commands. */
export declare function tracesIn(entry: Uint8Array): readonly TraceContext[];
//# sourceMappingURL=traces.d.ts.map