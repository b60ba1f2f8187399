/** The answer to a `get` has 48 bits for the version. */
export const MAX_VERSION = 2 ** 48 - 1;
export function bornAt(revision, lease) {
    return { createRevision: revision, modRevision: revision, version: 1, lease: lease ?? 0 };
}
export function deletedAt(revision) {
    return { createRevision: 0, modRevision: revision, version: 0, lease: 0 };
}
/** A view of the key of a record. */
export function keyOf({ keyLength, keyAndValue }) {
    return keyAndValue.subarray(0, keyLength);
}
/** Records begin at multiples of so many bytes, which lets their numbers be read as elements of an array. */
export const ALIGNMENT = 8;
/*
 * A record in memory: the revision that ended it, or 0; createRevision; modRevision; lease; version; the
 * location of the record that it took the place of, plus one, or 0 (8 bytes each); the lengths of key and value (4 each); key; value. Numbers
 * are as the processor has them, for a page never leaves its process.
 */
const HEADER_BYTES = 56;
const ENDED = 0;
const CREATED = 1;
const MODIFIED = 2;
const LEASE = 3;
const VERSION = 4;
const PREVIOUS = 5;
const KEY_LENGTH = 12;
const VALUE_LENGTH = 13;
/** The end revision of a record that was rolled back. */
const NEVER = -1;
/** The bytes that a record takes. */
export function recordBytes(keyLength, valueLength) {
    return Math.ceil((HEADER_BYTES + keyLength + valueLength) / ALIGNMENT) * ALIGNMENT;
}
/**
 * An append-only page of records. Only a record's end revision and its link to the previous record change
 * later, so a view of a value or a captured page stays valid. A page's memory is reused only if no view of it
 * was handed out.
 */
export class RecordPage {
    /** Cached, as reading `#bytes.buffer` would cost as much as creating a view. */
    #memory;
    #bytes;
    #numbers;
    #words;
    #filled = 0;
    #needed = 0;
    #newest = 0;
    #oldest = Infinity;
    #isLent = false;
    /** `memory` may hold anything. */
    constructor(memory) {
        this.#memory = memory;
        this.#bytes = new Uint8Array(this.#memory);
        this.#numbers = new Float64Array(this.#memory);
        this.#words = new Uint32Array(this.#memory);
    }
    get capacity() {
        return this.#bytes.length;
    }
    /** Bytes of all records. */
    get filled() {
        return this.#filled;
    }
    /** Bytes of the records that are still reachable. */
    get needed() {
        return this.#needed;
    }
    /** The newest revision that a record of this page was made at, but for those that were copied here. */
    get newest() {
        return this.#newest;
    }
    /** The oldest revision that a record of this page was made at. */
    get oldest() {
        return this.#oldest;
    }
    /** Marks the page as referenced from outside, so that its memory is not reused after it is dropped. */
    lend() {
        this.#isLent = true;
        return this;
    }
    /** The page's memory for reuse; null if a view or a capture may still refer to it. */
    giveUp() {
        return this.#isLent ? null : this.#memory;
    }
    /** Appends a record, which must fit. `pieces` concatenate to the key and the value. Returns its offset. */
    add(history, keyLength, pieces, previous = 0) {
        const offset = this.#filled;
        let end = offset + HEADER_BYTES;
        for (let at = 0; at < pieces.length; at++) {
            const piece = pieces[at];
            this.#bytes.set(piece, end);
            end += piece.length;
        }
        const numbers = offset >> 3;
        this.#numbers[numbers + ENDED] = 0;
        this.#numbers[numbers + CREATED] = history.createRevision;
        this.#numbers[numbers + MODIFIED] = history.modRevision;
        this.#numbers[numbers + LEASE] = history.lease;
        this.#numbers[numbers + VERSION] = history.version;
        this.#numbers[numbers + PREVIOUS] = previous;
        const valueLength = end - offset - HEADER_BYTES - keyLength;
        const words = offset >> 2;
        this.#words[words + KEY_LENGTH] = keyLength;
        this.#words[words + VALUE_LENGTH] = valueLength;
        const bytes = recordBytes(keyLength, valueLength);
        this.#filled += bytes;
        this.#needed += bytes;
        this.#newest = Math.max(this.#newest, history.modRevision);
        this.#oldest = Math.min(this.#oldest, history.modRevision);
        return offset;
    }
    /** Appends a copy of a record of another page, which must fit. Returns its offset. */
    copy(from, offset) {
        const copied = this.#filled;
        const bytes = from.bytesAt(offset);
        this.#bytes.set(new Uint8Array(from.#memory, offset, bytes), copied);
        this.#filled += bytes;
        this.#needed += bytes;
        this.#oldest = Math.min(this.#oldest, from.modRevisionAt(offset));
        return copied;
    }
    /** Says that the record at `offset` has not been current since `revision`; 0: it is current again. */
    end(offset, revision) {
        this.#numbers[(offset >> 3) + ENDED] = revision;
    }
    /** Says that the record at `offset` was never current. */
    undo(offset) {
        this.end(offset, NEVER);
    }
    /** Marks `bytes` of records as garbage. */
    release(bytes) {
        this.#needed -= bytes;
    }
    endedAt(offset) {
        return this.#numbers[(offset >> 3) + ENDED];
    }
    modRevisionAt(offset) {
        return this.#numbers[(offset >> 3) + MODIFIED];
    }
    createRevisionAt(offset) {
        return this.#numbers[(offset >> 3) + CREATED];
    }
    versionAt(offset) {
        return this.#numbers[(offset >> 3) + VERSION];
    }
    leaseAt(offset) {
        return this.#numbers[(offset >> 3) + LEASE];
    }
    /** The location, plus one, of the previous version of the record at `offset`; 0 for none. */
    previousAt(offset) {
        return this.#numbers[(offset >> 3) + PREVIOUS];
    }
    setPrevious(offset, previous) {
        this.#numbers[(offset >> 3) + PREVIOUS] = previous;
    }
    historyAt(offset) {
        return {
            createRevision: this.createRevisionAt(offset),
            modRevision: this.modRevisionAt(offset),
            version: this.versionAt(offset),
            lease: this.leaseAt(offset),
        };
    }
    /** Whether the key at `offset` is the first `length` bytes of `key`. */
    isKeyAt(offset, key, length) {
        if (this.keyLengthAt(offset) !== length)
            return false;
        const start = offset + HEADER_BYTES;
        const bytes = this.#bytes;
        for (let at = 0; at < length; at++)
            if (bytes[start + at] !== key[at])
                return false;
        return true;
    }
    /** Which of two keys comes first, this page's at `offset` or another's; below 0: this one. */
    compareKeys(offset, other, otherOffset) {
        const start = otherOffset + HEADER_BYTES;
        return this.compareKey(offset, other.#bytes, start, start + other.keyLengthAt(otherOffset));
    }
    /** The same with a key that stands from `start` to `end` of `bytes`. */
    compareKey(offset, bytes, start = 0, end = bytes.length) {
        const own = offset + HEADER_BYTES;
        const length = this.keyLengthAt(offset);
        const common = Math.min(length, end - start);
        for (let at = 0; at < common; at++) {
            const difference = this.#bytes[own + at] - bytes[start + at];
            if (difference !== 0)
                return difference;
        }
        return length - (end - start);
    }
    /** The order of the value at `offset` and another one. */
    compareValue(offset, value) {
        const start = offset + HEADER_BYTES + this.keyLengthAt(offset);
        return Buffer.compare(new Uint8Array(this.#memory, start, this.valueLengthAt(offset)), value);
    }
    /** A view of the value at `offset`. */
    valueAt(offset) {
        const start = offset + HEADER_BYTES + this.keyLengthAt(offset);
        return this.#view(start, this.valueLengthAt(offset));
    }
    /** A view of the key at `offset`. */
    keyAt(offset) {
        return this.#view(offset + HEADER_BYTES, this.keyLengthAt(offset));
    }
    /** Adds the key at `offset` to `items`, with its value or without. */
    addTo(items, offset, withValue) {
        const valueLength = withValue ? this.valueLengthAt(offset) : 0;
        const keyLength = this.keyLengthAt(offset);
        const content = new Uint8Array(this.#memory, offset + HEADER_BYTES, keyLength + valueLength);
        items.add(content, keyLength, this.historyAt(offset));
    }
    /** A view of the key and the value at `offset`. */
    contentAt(offset) {
        return this.#view(offset + HEADER_BYTES, this.contentBytesAt(offset));
    }
    /**
     * The offset of the first record from `offset` on that is current, or was after `since`; `end` if there is
     * none.
     */
    nextAfter(since, offset, end) {
        let next = offset;
        while (next < end) {
            const ended = this.#numbers[(next >> 3) + ENDED];
            if (ended === 0 || ended > since)
                return next;
            next += this.bytesAt(next);
        }
        return end;
    }
    /** The bytes that the record at `offset` takes. */
    bytesAt(offset) {
        return recordBytes(this.keyLengthAt(offset), this.valueLengthAt(offset));
    }
    /** The bytes of key and value at `offset`. */
    contentBytesAt(offset) {
        return this.keyLengthAt(offset) + this.valueLengthAt(offset);
    }
    keyLengthAt(offset) {
        return this.#words[(offset >> 2) + KEY_LENGTH];
    }
    valueLengthAt(offset) {
        return this.#words[(offset >> 2) + VALUE_LENGTH];
    }
    #view(start, length) {
        this.#isLent = true;
        return new Uint8Array(this.#memory, start, length);
    }
}
//# sourceMappingURL=record-page.js.map