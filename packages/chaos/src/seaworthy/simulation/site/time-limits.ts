// The bounds of "Distant members" in docs/operating/sizing.md. They are not imported from the server, whose mistakes they
// would then follow.
import type { Site } from '../../../simulator/engine/plan.ts';

export interface SiteTiming extends Pick<Site, 'roundTripMs' | 'syncMs'> {
  readonly electionTimeoutMs: number;
}

/** A starting node pauses between its attempts to reach the others, on any site. */
const START_MS = 1_000;

/**
 * From the loss of the leader until its successor has acknowledged a write. Noticing the loss takes up to two election
 * timeouts. The other six allow for two split votes, which chance can cause on any site.
 */
export function failoverMs({ electionTimeoutMs, roundTripMs, syncMs }: SiteTiming): number {
  return 8 * electionTimeoutMs + 6 * roundTripMs + 10 * syncMs;
}

/** From the start of an empty node until it is a voter. */
export function joinMs({ electionTimeoutMs, roundTripMs, syncMs }: SiteTiming): number {
  return START_MS + electionTimeoutMs + 50 * roundTripMs + 40 * syncMs;
}

/** From the restart of a follower until it has installed a snapshot and applied what was committed meanwhile. */
export function catchUpMs({ electionTimeoutMs, roundTripMs, syncMs }: SiteTiming): number {
  return START_MS + electionTimeoutMs + 25 * roundTripMs + 15 * syncMs;
}
