/**
 * Bytes that are kept after the end of the request that delivered them must pass through {@link owned}, and memory
 * limits must count them with {@link keptBytes}.
 *
 * A `Uint8Array` is a view, and keeps its whole underlying buffer alive. Most short arrays are views of something much
 * larger: a frame that the network delivered, or a slab of Node's buffer pool, from which `Buffer.from`,
 * `Buffer.concat` and `Buffer.allocUnsafe` allocate their results. So ten bytes in a cache can keep 64 KiB alive.
 *
 * Further rules for data that outlives its request:
 *
 * - Count the objects of an item as well as its bytes. They take a few hundred bytes, which is more than a small item's
 *   data.
 * - Count everything that lives as long as the item, such as a value in a `WeakMap`. For example, the server caches
 *   watch events in batches called _pages_. When a page is encoded for etcd's API, the encoded bytes count as part of
 *   the page.
 * - A closure keeps alive every variable that any closure in the same scope uses, and a waiting `async` function keeps
 *   its variables alive. So if work precedes a long wait, move that work into a separate function, whose variables are
 *   freed when it returns.
 * - `slice`, `split` and regular expressions return views of a string. If you keep a string, decode it directly from
 *   its own bytes instead of cutting it out of a longer string.
 * - Test a new structure with `liveBytes` and `useUpSlab` of `@seaworthy/test-support`: fill the structure with small
 *   items, and compare its memory with its limit.
 */

/** Up to this many unused bytes in a view's buffer are not worth a copy. */
const SLACK_BYTES = 64;
/** The fixed memory cost of a view, its `ArrayBuffer` and the allocator's bookkeeping, regardless of the length. */
const OVERHEAD_BYTES = 256;

/**
 * Returns the same bytes, of the same class, in a buffer that holds little else. They are copied unless they fill at
 * least half of their buffer.
 *
 * @internal
 */
export function owned<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  if (bytes.buffer.byteLength <= 2 * bytes.length + SLACK_BYTES) return bytes;
  // The `slice` of a `Buffer` would share the memory.
  return Uint8Array.prototype.slice.call(bytes) as Bytes;
}

/**
 * The memory that `bytes` keep alive, which is more than their length.
 *
 * @internal
 */
export function keptBytes(bytes: Uint8Array): number {
  return OVERHEAD_BYTES + bytes.buffer.byteLength;
}
