import { decodeTrace, TRACE_BYTES } from '@seaworthy/client/wire';
import { isBatch } from './batch.js';
/**
 * The first byte of a command that changes nothing and gets no reply. It comes first in a batch and carries
 * the trace contexts of the batch's commands, so that every node can record spans for them. From feature
 * level 3 on.
 */
const TRACES_OPERATION = 0xf4;
/** The offset of a batch's first command. */
const FIRST_COMMAND = 5;
export function encodeTraces(contexts) {
    return Buffer.concat([Uint8Array.of(TRACES_OPERATION), ...contexts]);
}
/** Whether the command that begins at `start` only names traces. */
export function isTraces(entry, start) {
    return entry[start] === TRACES_OPERATION;
}
/** The trace contexts of an entry's traced commands. */
export function tracesIn(entry) {
    if (!isBatch(entry) || !isTraces(entry, FIRST_COMMAND))
        return [];
    const length = new DataView(entry.buffer, entry.byteOffset).getUint32(1, true);
    const contexts = [];
    for (let at = FIRST_COMMAND + 1; at + TRACE_BYTES <= FIRST_COMMAND + length; at += TRACE_BYTES)
        contexts.push(decodeTrace(entry, at));
    return contexts;
}
//# sourceMappingURL=traces.js.map