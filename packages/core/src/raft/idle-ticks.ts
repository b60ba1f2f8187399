import { isJoint } from './configuration.ts';
import { ticksUntilHeartbeat } from './heartbeats.ts';
import type { Leadership } from './leadership.ts';
import type { RaftState } from './state.ts';

/**
 * How many of the next ticks are idle, which means that they only advance counters. Idle ticks may be run late, as long
 * as they run before any other input. With leases there are no idle ticks, because the lease duration assumes that
 * ticks run one at a time.
 */
export function idleTicks(state: RaftState): number {
  if (state.config.leaseMs !== null) return 0;
  const { current } = state;
  const untilDue = current.role === 'leader' ? dueForLeader(state, current) : dueForFollower(state);
  return Math.max(0, untilDue - 1);
}

/** Ticks until the next heartbeat, or until a peer counts as silent. */
function dueForLeader(state: RaftState, leadership: Leadership): number {
  const { config, configuration } = state;
  if (leadership.transfer !== null || configuration.target !== null || isJoint(configuration)) return 0;
  let due = ticksUntilHeartbeat(state, leadership);
  for (const { silentTicks, leavingTicks } of leadership.progress.values()) {
    if (leavingTicks !== null) return 0;
    if (silentTicks < config.electionTicks) due = Math.min(due, config.electionTicks - silentTicks);
  }
  return due;
}

/**
 * The number of ticks until the leader has missed a heartbeat. The last ticks before an election timeout run one at a
 * time, so that messages are read between them.
 */
function dueForFollower({ config, leader, requests, timer }: RaftState): number {
  if (leader === null || !requests.isEmpty) return 0;
  return Math.min(2 * config.heartbeatTicks, config.electionTicks - 2) - timer.elapsed;
}
