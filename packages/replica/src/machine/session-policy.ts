// The policy for when a replica's sessions reach their limits, from format 2 on. The replica evicts idle sessions or
// their answers. If no session is idle, new sessions and commands wait.
//
// The following rules of sessions are part of the stored format, because all members must apply them alike.
//
// A session lets a client retry a command without running it twice. Each command has a sequence number within its
// session, and the session remembers the command's result, which is called its _answer_. The session's _floor_ is the
// lowest sequence number that may still be retried. A command's field `after` is the sequence number of the command
// that must run before it. A command is handled in these steps:
//
// 1. If its session is unknown, or its sequence number is below the session's floor, it is refused as expired.
// 2. The session's floor rises to the floor in the entry, and the answers below the new floor are dropped.
// 3. If the sequence number has an answer, that answer is returned. If the command's checksum differs from the checksum
//    stored with that answer, a conflict is returned instead.
// 4. If the sequence number in `after` is at or above the floor and has no answer, the command has overtaken its
//    predecessor. It does not run, and the proposer sends it again.
// 5. The command runs, and its answer is remembered.
//
// A session's id is the index of the entry that opens it, plus a base. The _clock number_ of a point in time is 100
// times the milliseconds since the start of 2025. The first entry of format 2 that opens a session sets the base, such
// that this session's id equals the clock number of the entry's time. A restore or recovery makes the log continue at a
// high index. Once that has moved the index above the base, the index alone is the id. While the leader is about to
// raise the format, no session is opened.
//
// A replica opens a session of its own for the proposals that name no session. In that session, the floor is the lowest
// sequence number that is in flight or that a caller may still retry. A caller may retry a command if the replica has
// given it the command's id in `error.retry`. Such an id keeps the floor from rising, so all later answers stay in
// memory. The replica therefore changes to a new session 1,024 commands later.
//
// If the caller supplies a command's session and sequence number, the entry has 0 for `after`, and its floor is one
// above the sequence number that the caller has acknowledged. In a session from `openSession`, the floor also rises as
// the highest sequence number rises.
//
// When the sessions reach their limits, the replica evicts idle sessions. If that frees too little, the entry does not
// run, and the proposer writes it again later. In format 1, no entry waits. Sessions expire at once instead, beginning
// with those that hold many answers.
//
// While the sessions are within their memory limit, their memory is checked only at every 256th command, so that the
// commands in between can run in batches. In format 1, each command is a batch of its own.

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
