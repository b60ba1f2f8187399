/**
 * Bytes that are kept after the end of the request that delivered them must pass through {@link owned}, and memory
 * limits must count them with {@link keptBytes}.
 *
 * A `Uint8Array` is a view, and keeps its whole underlying buffer alive. Most short arrays are views of something much
 * larger: a frame that the network delivered, or a slab of Node's buffer pool, from which `Buffer.from`,
 * `Buffer.concat` and `Buffer.allocUnsafe` allocate their results. So ten bytes in a cache can keep 64 KiB alive.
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
