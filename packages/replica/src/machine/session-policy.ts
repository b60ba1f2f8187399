// What a replica does at the limits of its sessions, from format 2 on: idle sessions give way, and otherwise new work waits.

import type { Session } from '../sessions/session.ts';
import type { Answer } from './answer.ts';
import type { CommandEntry } from './entries.ts';
import {
  COMMANDS_PER_CHECK,
  IDLE_MS,
  MAX_ANSWER_BYTES,
  MAX_SESSIONS,
  SMALL_SESSION_BYTES,
} from './limits.ts';
import type { ReplicaState } from './snapshot.ts';

/** The owner of the sessions that replicas open for themselves. */
export const INTERNAL = 'replica';

/** Whether there is room for one more session at the time `now`, if need be in place of an idle one. */
export function admitSession({ sessions }: ReplicaState, now: number): boolean {
  if (sessions.size < MAX_SESSIONS) return true;
  const [oldest] = sessions.values();
  return oldest !== undefined && isIdle(oldest, now);
}

/** Whether a command may go on to be deduplicated, or must wait until the sessions have room for its answer. */
export function admitCommand(state: ReplicaState, command: CommandEntry): boolean {
  if (state.allowance > 0) {
    state.allowance--;
    return true;
  }
  const { sessions } = state;
  const session = sessions.get(command.session);
  // A retry and a refusal need no room.
  if (session === undefined || command.sequence < session.floor) return true;
  if (session.answerTo(command.sequence) !== undefined) return true;
  sessions.raiseFloor(session, command.floor);
  // The session stays open, so a client that was only quiet goes on with its next command.
  for (const older of sessions.values()) {
    if (sessions.answerMemoryBytes <= MAX_ANSWER_BYTES || !isIdle(older, command.stamp.time)) break;
    sessions.forgetAnswers(older);
  }
  const usedBytes = sessions.answerMemoryBytes;
  if (usedBytes > MAX_ANSWER_BYTES)
    // Clients that keep little are not the cause, and need not wait for one that acknowledges nothing.
    return session.memoryBytes < SMALL_SESSION_BYTES && usedBytes <= 2 * MAX_ANSWER_BYTES;
  state.allowance = COMMANDS_PER_CHECK - 1;
  return true;
}

/**
 * The times are those of the proposing members, not the log's, which may stand still. A clock that differs in either
 * direction makes a session idle too early, so no wrong clock makes commands wait for ever.
 */
function isIdle({ lastUsed }: Session<Answer>, now: number): boolean {
  return Math.abs(now - lastUsed) > IDLE_MS;
}
