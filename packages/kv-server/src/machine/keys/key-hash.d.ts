/** A 64-bit hash key that never leaves this process. */
export type HashSecret = readonly [low: number, high: number];
/**
 * HalfSipHash-1-3 of the first `length` bytes, in 32 bits (Aumasson and Bernstein, "SipHash: a fast
 * short-input PRF", 2012, and its reference implementation). Prevents hash flooding: without `secret`, a
 * client cannot choose keys that collide.
 */
export declare function keyHash(bytes: Uint8Array, length: number, secret: HashSecret): number;
//# sourceMappingURL=key-hash.d.ts.map