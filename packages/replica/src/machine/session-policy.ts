// The policy for when a replica's sessions reach their limits, from format 2 on. The replica evicts idle sessions or
// their answers. If no session is idle, new sessions and commands wait.

import type { Session } from '../sessions/session.ts';
import { floorAt, SHORT_LIMIT } from '../util/floor.ts';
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

/**
 * A session base below this value is ignored, because the index of an ordinary log could grow that high. In a log that
 * began at index 1, only a wrong clock produces such a small base.
 */
const MIN_SESSION_BASE = 1e12;

/** Whether another session can be opened at the time `now`, if necessary by evicting an idle session. */
export function admitSession({ sessions }: ReplicaState, now: number): boolean {
  if (sessions.size < MAX_SESSIONS) return true;
  const [oldest] = sessions.values();
  return oldest !== undefined && isIdle(oldest, now);
}

/**
 * Returns the id of the session that the entry at `index` opens. Ids grow with the index, so no two clients get the
 * same id. They start at a number that `floorAt` derives from the first `time` that the cluster saw. A session id from
 * another cluster, such as a lost cluster at the same addresses, is therefore not valid in this cluster.
 */
export function sessionIdAt(state: ReplicaState, index: number, time: number | undefined): number {
  if (time !== undefined) state.sessionBase ??= Math.min(floorAt(time, 0), SHORT_LIMIT) - index;
  const base = state.sessionBase ?? 0;
  // After a restore or recovery, the index itself has jumped to a number derived from a later time. The index is then
  // above the base, and the base is no longer needed.
  return base < MIN_SESSION_BASE || index > base ? index : base + index;
}

/** Whether a command may proceed to deduplication. If not, it must wait until there is enough memory for its answer. */
export function admitCommand(state: ReplicaState, command: CommandEntry): boolean {
  if (state.allowance > 0) {
    state.allowance--;
    return true;
  }
  const { sessions } = state;
  const session = sessions.get(command.session);
  // A command that is a retry, or that will be refused, stores no new answer and so needs no memory.
  if (session === undefined || command.sequence < session.floor) return true;
  if (session.answerTo(command.sequence) !== undefined) return true;
  sessions.raiseFloor(session, command.floor);
  // An idle session loses only its answers and stays open, so a client that was merely quiet can send its next command.
  for (const older of sessions.values()) {
    if (sessions.answerMemoryBytes <= MAX_ANSWER_BYTES || !isIdle(older, command.stamp.time)) break;
    sessions.forgetAnswers(older);
  }
  const usedBytes = sessions.answerMemoryBytes;
  if (usedBytes > MAX_ANSWER_BYTES)
    // A client with few stored answers did not cause the shortage. It should not have to wait because another client
    // acknowledges nothing.
    return session.memoryBytes < SMALL_SESSION_BYTES && usedBytes <= 2 * MAX_ANSWER_BYTES;
  state.allowance = COMMANDS_PER_CHECK - 1;
  return true;
}

/**
 * Idleness is measured by the clocks of the proposing members, because the time of the log may stand still. A
 * difference in either direction counts as idle time. A wrong clock can therefore make a session idle too early, but
 * cannot make commands wait for ever.
 */
function isIdle({ lastUsed }: Session<Answer>, now: number): boolean {
  return Math.abs(now - lastUsed) > IDLE_MS;
}
