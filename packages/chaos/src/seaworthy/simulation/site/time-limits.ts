// The time bounds from the section "Distant members" in docs/operating/deploy.md#sizing. They are deliberately not imported
// from the server, because they would then share its mistakes.
import type { Site } from '../../../simulator/engine/plan.ts';

export interface SiteTiming extends Pick<Site, 'roundTripMs' | 'syncMs'> {
  readonly electionTimeoutMs: number;
}

/** An allowance for the pauses between a starting node's attempts to reach the others. It is the same on every site. */
const START_MS = 1_000;

/**
 * The time limit from the loss of the leader until its successor has acknowledged a write. Of the eight election
 * timeouts, up to two are for noticing the loss. The other six allow for two split votes, which can happen by chance on
 * any site.
 */
export function failoverMs({ electionTimeoutMs, roundTripMs, syncMs }: SiteTiming): number {
  return 8 * electionTimeoutMs + 6 * roundTripMs + 10 * syncMs;
}

/** The time limit from the start of an empty node until it is a voter. */
export function joinMs({ electionTimeoutMs, roundTripMs, syncMs }: SiteTiming): number {
  return START_MS + electionTimeoutMs + 50 * roundTripMs + 40 * syncMs;
}

/**
 * The time limit from the restart of a follower until it has installed a snapshot and applied the entries that were
 * committed in the meantime.
 */
export function catchUpMs({ electionTimeoutMs, roundTripMs, syncMs }: SiteTiming): number {
  return START_MS + electionTimeoutMs + 25 * roundTripMs + 15 * syncMs;
}
