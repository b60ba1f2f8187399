import { encodeOutcomes, WireError, } from '@seaworthy/client/wire';
import { Refused } from './refused.js';
/** Converts a `Refused` or a `WireError` to a reply; rethrows any other error. */
export function refusalOf(error) {
    if (error instanceof Refused)
        return refusal(error.code, error.message, error.since);
    if (error instanceof WireError)
        return refusal(error.code, error.message);
    throw error;
}
export function refusal(code, message, since) {
    const more = since === undefined ? {} : { since };
    return { ok: false, refusal: { code, message, leader: null, leaderUrl: null, ...more } };
}
/** The reply to a transaction. */
export function resultOf(succeeded, revision, outcomes) {
    const result = encodeOutcomes(outcomes);
    return { ok: true, answer: { succeeded, revision, current: null, session: 0, result } };
}
export function tooLarge(bytes, limit) {
    return refusal('value_too_large', `the value would have ${bytes} bytes; the maximum is ${limit}`);
}
//# sourceMappingURL=replies.js.map