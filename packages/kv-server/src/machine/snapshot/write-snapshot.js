import { encodeAnswer, encodeRefusal } from '@seaworthy/client/wire';
import { SUCCESSION_LEVEL } from '../entries/level.js';
import { offsetOf } from '../keys/record-pages.js';
import { FORMAT, RECORD, RecordWriter } from './snapshot-records.js';
/** Little enough that writing down a chunk is over in about a millisecond. */
const CHUNK_BYTES = 262_144;
const NOTHING = new Uint8Array(0);
/** Writes down a captured state, chunk by chunk. */
export async function* writeSnapshot(captured, chunkBytes = CHUNK_BYTES) {
    const writer = new RecordWriter(chunkBytes);
    yield* writeState(writer, captured);
    writer.add(RECORD.end, [], checksumBytes(writer.checksum));
    yield writer.take();
}
/** Writes down a state without the end, and yields every chunk that is full. `keys` may be the locations of its records in another order. */
export function* writeState(writer, state, keys = state.records.locations()) {
    writer.add(RECORD.header, [], Buffer.from(JSON.stringify(headerOf(state))));
    const { level, leases, records, sessions } = state;
    for (const { id, ttlMs, endsAt, alias, isInherited } of leases) {
        writer.add(isInherited ? RECORD.inheritedLease : RECORD.lease, [id, ttlMs, endsAt ?? -1], alias ?? NOTHING);
        if (writer.isFull)
            yield writer.take();
    }
    const type = level === 1 ? RECORD.key : RECORD.leasedKey;
    for (const location of keys) {
        writer.addKey(type, records.pageAt(location), offsetOf(location));
        if (writer.isFull)
            yield writer.take();
    }
    for (const location of records.changes) {
        writer.addKey(RECORD.change, records.pageAt(location), offsetOf(location));
        if (writer.isFull)
            yield writer.take();
    }
    for (const session of sessions) {
        const { id, lastUsed, floor, size, owner } = session;
        writer.add(RECORD.session, [id, lastUsed, floor, size], owner === null ? NOTHING : Buffer.from(owner));
        if (writer.isFull)
            yield writer.take();
        for (const [sequence, reply] of session.answers()) {
            writer.add(RECORD.answer, [sequence], encodeReply(reply));
            if (writer.isFull)
                yield writer.take();
        }
    }
}
function headerOf(state) {
    const { revision, logTime, lastIndex, settings, keys, sessions, records, leases } = state;
    const first = { revision, logTime, lastIndex, settings, keys, sessions: sessions.length };
    // Members of the first release read this.
    if (state.level === 1)
        return { format: FORMAT, version: 1, ...first };
    const { level, since, marks, chosenLease, keepsOrder, access, compacted, floor, sessionBase } = state;
    const more = {
        level,
        since,
        changes: records.changes.length,
        marks,
        chosenLease,
        keepsOrder,
        leases: leases.length,
        ...(level >= SUCCESSION_LEVEL ? { compacted, floor, sessionBase } : {}),
    };
    return { format: FORMAT, version: 2, ...first, ...more, ...(access === null ? {} : { access }) };
}
function encodeReply(reply) {
    return reply.ok ? encodeAnswer(reply.answer) : encodeRefusal(reply.refusal);
}
function checksumBytes(checksum) {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32LE(checksum);
    return bytes;
}
//# sourceMappingURL=write-snapshot.js.map