// What a replica does at the limits of its sessions, from format 2 on: idle sessions give way, and otherwise new work waits.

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

/** A log could reach a lower base entry by entry. Only a wrong clock gives one to a log that began at 1. */
const MIN_SESSION_BASE = 1e12;

/** Whether there is room for one more session at the time `now`, if need be in place of an idle one. */
export function admitSession({ sessions }: ReplicaState, now: number): boolean {
  if (sessions.size < MAX_SESSIONS) return true;
  const [oldest] = sessions.values();
  return oldest !== undefined && isIdle(oldest, now);
}

/**
 * The id of the session that the entry at `index` opens. Ids grow with the index, so no two clients get the same. They begin
 * at the floor of the cluster's first `time`, so a client of another cluster, such as a lost one at the same addresses, has none.
 */
export function sessionIdAt(state: ReplicaState, index: number, time: number | undefined): number {
  if (time !== undefined) state.sessionBase ??= Math.min(floorAt(time, 0), SHORT_LIMIT) - index;
  const base = state.sessionBase ?? 0;
  // A restore or recovery moves the index itself to a later floor, which makes the base needless.
  return base < MIN_SESSION_BASE || index > base ? index : base + index;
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
