/** A secret 64-bit key for the hash function. It never leaves this process. */
export type HashSecret = readonly [low: number, high: number];

/** The hash runs one round for each word, and then this many final rounds. */
const FINAL_ROUNDS = 3;
const BITS_PER_BYTE = 8;
/** A longer key is hashed by {@link longKeyHash}. */
const SHORT_KEY_BYTES = 160;
const COPIED_WORDS = 1_024;
/** A piece of a long key, with room for the last word and the zeros of the final rounds. */
const copy = new Uint8Array(4 * (COPIED_WORDS + 1 + FINAL_ROUNDS));
const copiedWords = new DataView(copy.buffer);

/**
 * HalfSipHash-1-3 of the first `length` bytes, in 32 bits (Aumasson and Bernstein, "SipHash: a fast
 * short-input PRF", 2012, and its reference implementation). Prevents hash flooding: without `secret`, a
 * client cannot choose keys that collide.
 */
export function keyHash(bytes: Uint8Array, length: number, secret: HashSecret): number {
  if (length > SHORT_KEY_BYTES) return longKeyHash(bytes, length, secret);
  const { 0: low, 1: high } = secret;
  const words = length >>> 2;
  let v0 = low | 0;
  let v1 = high | 0;
  let v2 = low ^ 0x6c796765;
  let v3 = high ^ 0x74656462;
  for (let round = 0; round <= words + FINAL_ROUNDS; round++) {
    const word = round < words ? wordAt(bytes, round << 2) : round === words ? lastWord(bytes, length) : 0;
    if (round === words + 1) v2 ^= 0xff;
    v3 ^= word;
    v0 = (v0 + v1) | 0;
    v1 = (v1 << 5) | (v1 >>> 27);
    v1 ^= v0;
    v0 = (v0 << 16) | (v0 >>> 16);
    v2 = (v2 + v3) | 0;
    v3 = (v3 << 8) | (v3 >>> 24);
    v3 ^= v2;
    v0 = (v0 + v3) | 0;
    v3 = (v3 << 7) | (v3 >>> 25);
    v3 ^= v0;
    v2 = (v2 + v1) | 0;
    v1 = (v1 << 13) | (v1 >>> 19);
    v1 ^= v2;
    v2 = (v2 << 16) | (v2 >>> 16);
    v0 ^= word;
  }
  return (v1 ^ v3) >>> 0;
}

/**
 * The same function for a long key, which it copies piece by piece. Reading whole words from the copy is several times
 * as fast as reading single bytes, above all those of a resizable buffer such as a page. The round is repeated here,
 * because a shared one would keep its state in memory instead of registers.
 */
function longKeyHash(bytes: Uint8Array, length: number, { 0: low, 1: high }: HashSecret): number {
  const words = length >>> 2;
  let v0 = low | 0;
  let v1 = high | 0;
  let v2 = low ^ 0x6c796765;
  let v3 = high ^ 0x74656462;
  for (let first = 0; first < words; first += COPIED_WORDS) {
    let end = 4 * Math.min(COPIED_WORDS, words - first);
    copy.set(bytes.subarray(4 * first, 4 * first + end));
    let finalAt = -1;
    if (first + COPIED_WORDS >= words) {
      copiedWords.setInt32(end, lastWord(bytes, length), true);
      finalAt = end + 4;
      end = finalAt + 4 * FINAL_ROUNDS;
      copy.fill(0, finalAt, end);
    }
    for (let at = 0; at < end; at += 4) {
      const word = copiedWords.getInt32(at, true);
      if (at === finalAt) v2 ^= 0xff;
      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = (v1 << 5) | (v1 >>> 27);
      v1 ^= v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = (v3 << 8) | (v3 >>> 24);
      v3 ^= v2;
      v0 = (v0 + v3) | 0;
      v3 = (v3 << 7) | (v3 >>> 25);
      v3 ^= v0;
      v2 = (v2 + v1) | 0;
      v1 = (v1 << 13) | (v1 >>> 19);
      v1 ^= v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }
  }
  return (v1 ^ v3) >>> 0;
}

function wordAt(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24);
}

/** The final word: the bytes that are left over after the whole words, with the length in the highest byte. */
function lastWord(bytes: Uint8Array, length: number): number {
  let word = length << 24;
  for (let at = length & ~3, shift = 0; at < length; at++, shift += BITS_PER_BYTE)
    word |= (bytes[at] as number) << shift;
  return word;
}
