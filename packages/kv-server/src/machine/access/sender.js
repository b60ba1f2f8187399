import { UnreadableEntryError } from '../entries/level.js';
/** The feature level from which entries name their senders, so that rights are judged when an entry is applied. */
export const SENDER_LEVEL = 5;
/**
 * The first byte of a batch record that changes nothing and gets no reply. It names, as JSON, the sender of
 * the commands up to the next such record; an empty body marks them as the server's own. Only servers write
 * it.
 */
const SENDER_OPERATION = 0xf6;
const KINDS = new Set(['password', 'token', 'certificate']);
export function encodeSender(sender) {
    const text = sender === null ? '' : JSON.stringify([sender.user, sender.by, sender.credential]);
    const record = Buffer.from(` ${text}`);
    record[0] = SENDER_OPERATION;
    return record;
}
/** Whether the record that begins at `start` names a sender. */
export function isSender(entry, start) {
    return entry[start] === SENDER_OPERATION;
}
/** Reads the record from `start` to `end` of the entry at `index`. Throws {@link UnreadableEntryError} if it is malformed. */
export function decodeSender(index, entry, start, end) {
    if (end === start + 1)
        return null;
    const text = Buffer.from(entry.buffer, entry.byteOffset, entry.length).toString('utf8', start + 1, end);
    const fields = parsed(text);
    if (Array.isArray(fields) && fields.length === 3) {
        const [user, by, credential] = fields;
        if (typeof user === 'string' && KINDS.has(by) && typeof credential === 'string')
            return { user, by: by, credential };
    }
    throw new UnreadableEntryError(index, 'the sender of a command is malformed');
}
function parsed(text) {
    try {
        return JSON.parse(text);
    }
    catch {
        return null;
    }
}
//# sourceMappingURL=sender.js.map