import type { Session } from './session.ts';
import type { Sessions } from './sessions.ts';

/**
 * Identifies a command of a session. `floor` says that the client no longer needs the answers with lower sequence
 * numbers.
 */
export interface SessionKey {
  readonly session: number;
  readonly sequence: number;
  readonly floor: number;
}

/**
 * Deduplicates a session's command (thesis §6.3). For a retry, returns the remembered answer. If the answer may have
 * been forgotten, returns the result of `expired`. For a new command, returns the session, which must then remember the
 * answer.
 */
export function deduplicate<Answer, Refusal>(
  sessions: Sessions<Answer>,
  { session: id, sequence, floor }: SessionKey,
  now: number,
  expired: (message: string) => Refusal,
): Answer | Refusal | Session<Answer> {
  const session = sessions.use(id, now);
  if (session === undefined) return expired(`unknown or expired session ${id}`);
  if (sequence < session.floor)
    return expired(`session ${id} has already acknowledged all answers below ${session.floor}`);
  session.raiseFloor(floor);
  const first = session.answerTo(sequence);
  if (first !== undefined) return first;
  return session;
}
