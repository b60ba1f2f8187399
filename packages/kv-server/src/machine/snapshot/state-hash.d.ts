import { type Captured } from './write-snapshot.ts';
/** SHA-256 over a state in the order of its keys and sessions, in hexadecimal. Yields wherever a piece of the work is done. */
export declare function hashState(captured: Captured): Generator<void, string, undefined>;
//# sourceMappingURL=state-hash.d.ts.map