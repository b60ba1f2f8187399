/** A string of one character per byte; byte strings are ordered as their strings are. */
export function keyToString(bytes) {
    return asBuffer(bytes).toString('latin1');
}
export function sameBytes(a, b) {
    return a.length === b.length && Buffer.compare(a, b) === 0;
}
/**
 * The same bytes, fit to be kept for long: a view of a much larger buffer, such as a received frame, would keep all
 * of it alive and is copied.
 */
export function detached(bytes) {
    return bytes.buffer.byteLength > bytes.length * 2 + 64 ? Uint8Array.prototype.slice.call(bytes) : bytes;
}
function asBuffer(bytes) {
    return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
export function lengthOf(pieces) {
    let length = 0;
    // `for of` and destructuring compile to so much bytecode that V8 stops inlining on the put path.
    for (let at = 0; at < pieces.length; at++)
        length += pieces[at].length;
    return length;
}
//# sourceMappingURL=bytes.js.map