import { WireError } from '@seaworthy/client/wire';
import { UnreadableEntryError } from '../entries/level.js';
import { refusal } from '../replies.js';
import { whyChangeDenied, whyDenied } from './judge.js';
import { LOCKED_OUT, locksOut } from './last-root.js';
import { SENDER_LEVEL } from './sender.js';
/*
 * Authorization of entries as they are applied. An entry without a sender is the server's own, or was
 * authorized before it was proposed (below `SENDER_LEVEL`). Sessions do not remember these refusals: the
 * sequence number may belong to another user.
 */
/** The proposing server did not know yet that access control is on. It will authenticate a retry. */
const UNCHECKED = refusal('busy', 'access control was turned on a moment ago; try again');
/** The reply to a command of the entry at `index` that may not be carried out while access control is on; null if it may. */
export function whyCommandRefused(state, index, command, sender) {
    if (!command.isChecked)
        return UNCHECKED;
    try {
        return sender === null ? null : replyOf(whyDenied(state, sender, command));
    }
    catch (error) {
        throw error instanceof WireError ? new UnreadableEntryError(index, error.message) : error;
    }
}
/** The reply to a change of access that may not be made; null if it may. */
export function whyChangeRefused(state, logged, sender) {
    const { access, logTime, level } = state;
    const { change, isChecked, takesCertificates } = logged;
    if (level < SENDER_LEVEL)
        return null;
    if (access.isOn && !isChecked)
        return UNCHECKED;
    const denied = access.isOn && sender !== null ? whyChangeDenied(state, sender, change) : null;
    return replyOf(denied ?? (!takesCertificates && locksOut(access, change, logTime) ? LOCKED_OUT : null));
}
function replyOf(why) {
    return why === null ? null : { ok: false, refusal: why };
}
//# sourceMappingURL=admit.js.map