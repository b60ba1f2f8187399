import { refusal } from '../replies.js';
/**
 * Deduplicates a session's write (thesis §6.3). Returns the remembered reply for a retry, or a refusal. For a
 * new write it returns the session, which must then remember the answer.
 */
export function answerOrSession(sessions, { session: id, sequence, floor }, now, settings) {
    if (sequence === 0 || floor > sequence)
        return refusal('invalid_request', 'a sequence number must be at least 1 and at least the floor of the session');
    const session = sessions.use(id, now);
    if (session === undefined)
        return refusal('session_expired', `unknown or expired session ${id}`);
    if (sequence < session.floor)
        return refusal('session_expired', `session ${id} has already acknowledged all answers below ${session.floor}`);
    session.raiseFloor(floor);
    const first = session.answerTo(sequence);
    if (first !== undefined)
        return first;
    const full = whyFull(session, settings);
    // Not remembered: the refusal says that nothing was done, so the same number may still do it later.
    return full === null ? session : refusal('busy', full);
}
function whyFull({ id, size, answerBytes }, { maxSessionAnswers, maxSessionAnswerBytes }) {
    if (size < maxSessionAnswers && answerBytes < maxSessionAnswerBytes)
        return null;
    return `session ${id} keeps ${size} answers (${answerBytes} bytes) that its client did not acknowledge`;
}
//# sourceMappingURL=once.js.map