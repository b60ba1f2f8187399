// The times of docs/concepts/guarantees.md on the simulator's healed network and disks. They are not imported from the
// server, whose mistakes they would then follow.
import type { Plan } from '../plan.ts';

/** The longest time of a message, between nodes or to a client, and of a sync, in a plan without a site. */
const MESSAGE_MS = 1.1;
const SYNC_MS = 1.2;
/** A write may find another one in progress, and may have to begin a new segment of the log. */
const SYNCS_PER_WRITE = 6;
const TICKS_PER_HEARTBEAT = 5;
const LEASE_LATE_MS = 100;
const MIN_SESSION_LATE_MS = 2_000;

/** Three round trips: from the client to a follower, to the leader, and to a majority. It leaves no room for a timer. */
export function answerMs({ site }: Plan): number {
  return 6 * MESSAGE_MS + 2 * (site?.roundTripMs ?? 0) + SYNCS_PER_WRITE * (site?.syncMs ?? SYNC_MS);
}

/** A read on the leader may have asked the silent follower, and asks the others at the next tick. */
export function answerDuringPauseMs(plan: Plan): number {
  return answerMs(plan) + plan.heartbeatMs / TICKS_PER_HEARTBEAT;
}

/** From the sending of a write to its event on a node. */
export function eventMs(plan: Plan, isLeader: boolean): number {
  return answerMs(plan) + (isLeader ? 0 : plan.heartbeatMs);
}

/** From the answer to a grant until the leader writes the expiry. A forwarded grant first waits for a log time. */
export function leaseMs(ttlMs: number, isForwarded: boolean): number {
  return ttlMs + LEASE_LATE_MS * (isForwarded ? 2 : 1);
}

/** From the last answer in a session until the leader writes the expiry. */
export function sessionMs(ttlMs: number): number {
  return ttlMs + Math.max(MIN_SESSION_LATE_MS, ttlMs / 2);
}
