import { MemoryExhausted } from './memory-exhausted.ts';

/** Larger buffers are not pooled. They are rare, and the operating system zeroes them lazily. */
const MOST_WORDS = 4_096;
/** How many buffers of each size are kept: half a megabyte in all. */
const MOST_SPARE = 16;

/** The spare buffers, indexed by the binary logarithm of their size in words. All checks share this pool. */
const spare: ArrayBuffer[][] = Array.from({ length: Math.log2(MOST_WORDS) + 1 }, () => []);

/**
 * Returns zeroed words, reusing a buffer that was {@link recycle}d if there is one. Allocating a buffer takes V8 a
 * microsecond, and collecting it takes as long again. Creating a view of an existing buffer takes a thirtieth of that.
 *
 * @throws {MemoryExhausted} if the size exceeds the machine's memory or the maximum length of a typed array.
 */
export function zeroed(words: number): Int32Array<ArrayBuffer> {
  if (words > MOST_WORDS) return allocate(words);
  const size = sizeOf(words);
  const buffer = spare[size]!.pop();
  if (buffer === undefined) return new Int32Array(new ArrayBuffer(4 << size), 0, words);
  return new Int32Array(buffer, 0, words).fill(0);
}

function allocate(words: number): Int32Array<ArrayBuffer> {
  try {
    return new Int32Array(words);
  } catch (cause) {
    throw new MemoryExhausted('allocation failed', { cause });
  }
}

/** Puts the buffer of an array that is no longer in use back into the pool. */
export function recycle(words: Int32Array<ArrayBuffer>): void {
  if (words.length === 0 || words.length > MOST_WORDS) return;
  const sameSize = spare[sizeOf(words.length)]!;
  if (sameSize.length < MOST_SPARE) sameSize.push(words.buffer);
}

/** Returns the size class of a buffer for this many words, which is the binary logarithm rounded up. */
function sizeOf(words: number): number {
  return words <= 1 ? 0 : 32 - Math.clz32(words - 1);
}
