// The time limits from docs/concepts/guarantees.md, applied to the simulator's healed network and disks. They are
// deliberately not imported from the server, because they would then share its mistakes.
import type { Plan } from '../plan.ts';

/**
 * The longest delay of a message (between nodes, or to a client) and the longest duration of a sync, in a plan without
 * a site.
 */
const MESSAGE_MS = 1.1;
const SYNC_MS = 1.2;
/**
 * A write can need several syncs: it may have to wait for another write, and it may have to start a new log segment.
 */
const SYNCS_PER_WRITE = 6;
const TICKS_PER_HEARTBEAT = 5;
const DISTANT_MS = 5;
const MEASURED_ROUND_TRIPS = 7;
const LEASE_LATE_MS = 100;
const MIN_SESSION_LATE_MS = 2_000;

/**
 * The time limit for an answer. It allows three round trips: from the client to a follower, from there to the leader,
 * and from the leader to a majority. It allows no time for waiting on a timer.
 */
export function answerMs({ site }: Plan): number {
  return 6 * MESSAGE_MS + 2 * (site?.roundTripMs ?? 0) + SYNCS_PER_WRITE * (site?.syncMs ?? SYNC_MS);
}

/**
 * The time limit for a read while a follower is paused. The leader may first ask the paused follower to confirm the
 * read, and asks the other followers only at its next tick.
 */
export function answerDuringPauseMs(plan: Plan): number {
  return answerMs(plan) + plan.heartbeatMs / TICKS_PER_HEARTBEAT;
}

/**
 * The time limit for a write through a voter, in a cluster of at most three voters. A distant follower needs only one
 * round trip to the leader, unless the leader uses leases.
 */
export function earlyAnswerMs(plan: Plan): number {
  const roundTripMs = plan.site?.roundTripMs ?? 0;
  return answerMs(plan) - (roundTripMs >= DISTANT_MS && plan.leaseDrift === null ? roundTripMs : 0);
}

/** The time that a new leader needs to find out which followers are distant. */
export function measuringMs({ site, heartbeatMs }: Plan): number {
  return MEASURED_ROUND_TRIPS * ((site?.roundTripMs ?? 0) + heartbeatMs);
}

/** The time limit from sending a write until a follower without watches has applied it. */
export function unwatchedMs(plan: Plan): number {
  return answerMs(plan) + plan.heartbeatMs;
}

/** The time limit from the answer to a lease grant until the leader logs the expiry. */
export function leaseMs(ttlMs: number): number {
  return ttlMs + LEASE_LATE_MS;
}

/** The time limit from the last answer in a session until the leader logs the session's expiry. */
export function sessionMs(ttlMs: number): number {
  return ttlMs + Math.max(MIN_SESSION_LATE_MS, ttlMs / 2);
}
