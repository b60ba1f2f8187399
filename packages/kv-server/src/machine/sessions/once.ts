import type { Reply, IdempotencyKey } from '@seaworthy/client/wire';
import { deduplicate, Session, type Sessions } from '@seaworthy/replica/internal';

import type { Settings } from '../entries/settings.ts';
import { refusal } from '../replies.ts';

/**
 * Deduplicates a session's write (thesis §6.3). Returns the remembered reply for a retry, or a refusal. For a
 * new write it returns the session, which must then remember the answer.
 */
export function answerOrSession(
  sessions: Sessions<Reply>,
  key: IdempotencyKey,
  now: number,
  settings: Settings,
): Reply | Session<Reply> {
  if (key.sequence === 0 || key.floor > key.sequence)
    return refusal(
      'invalid_request',
      'a sequence number must be at least 1 and at least the floor of the session',
    );
  const session = deduplicate(sessions, key, now, expired);
  if (!(session instanceof Session)) return session;
  const full = whyFull(session, settings);
  // The session does not remember this refusal. Nothing was done, so a retry with the same sequence number may
  // still succeed.
  return full === null ? session : refusal('busy', full);
}

function expired(message: string): Reply {
  return refusal('session_expired', message);
}

function whyFull(
  { id, size, answerBytes }: Session<Reply>,
  { maxSessionAnswers, maxSessionAnswerBytes }: Settings,
): string | null {
  if (size < maxSessionAnswers && answerBytes < maxSessionAnswerBytes) return null;
  return `session ${id} keeps ${size} answers (${answerBytes} bytes) that its client did not acknowledge`;
}
