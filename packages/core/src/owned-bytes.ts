/**
 * The rule for whatever is kept beyond the request that brought it: it passes through {@link owned}, and a limit counts
 * it by {@link keptBytes}.
 *
 * A `Uint8Array` is a view, and keeps all of the memory behind it alive. Most short ones are views of something much
 * larger: a frame that the network delivered, or a slab of Node's buffer pool, from which `Buffer.from`, `Buffer.concat`
 * and `Buffer.allocUnsafe` cut their results. So ten bytes in a cache can hold 64 KiB.
 */

/** So few bytes beside a view are not worth a copy. */
const SLACK_BYTES = 64;
/** What the view, its `ArrayBuffer` and the allocator's records take, whatever the length. */
const OVERHEAD_BYTES = 256;

/**
 * The same bytes, of the same class, in memory that holds little else. They are copied unless they fill half of their
 * buffer.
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
