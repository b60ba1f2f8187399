import type { Reply, IdempotencyKey } from '@seaworthy/client/wire';

import type { Settings } from '../entries/settings.ts';
import { refusal } from '../replies.ts';
import type { Session } from './session.ts';
import type { Sessions } from './sessions.ts';

/**
 * Deduplicates a session's write (thesis §6.3). Returns the remembered reply for a retry, or a refusal. For a
 * new write it returns the session, which must then remember the answer.
 */
export function answerOrSession(
  sessions: Sessions,
  { session: id, sequence, floor }: IdempotencyKey,
  now: number,
  settings: Settings,
): Reply | Session {
  if (sequence === 0 || floor > sequence)
    return refusal(
      'invalid_request',
      'a sequence number must be at least 1 and at least the floor of the session',
    );
  const session = sessions.use(id, now);
  if (session === undefined) return refusal('session_expired', `unknown or expired session ${id}`);
  if (sequence < session.floor)
    return refusal(
      'session_expired',
      `session ${id} has already acknowledged all answers below ${session.floor}`,
    );
  session.raiseFloor(floor);
  const first = session.answerTo(sequence);
  if (first !== undefined) return first;
  const full = whyFull(session, settings);
  // Not remembered: the refusal says that nothing was done, so the same number may still do it later.
  return full === null ? session : refusal('busy', full);
}

function whyFull(
  { id, size, answerBytes }: Session,
  { maxSessionAnswers, maxSessionAnswerBytes }: Settings,
): string | null {
  if (size < maxSessionAnswers && answerBytes < maxSessionAnswerBytes) return null;
  return `session ${id} keeps ${size} answers (${answerBytes} bytes) that its client did not acknowledge`;
}
