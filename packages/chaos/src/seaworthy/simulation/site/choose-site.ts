import { SeededRandom } from '@seaworthy/core/testing';

import type { Site } from '../../../simulator/engine/plan.ts';
import type { Plan } from '../plan.ts';

type Limits = Pick<Site, 'roundTripMs' | 'syncMs'>;

/** The manual asks for an election timeout of at least this many round trips. */
const ROUND_TRIPS_PER_TIMEOUT = 4;
const QUICKEST: Limits = { roundTripMs: 0.2, syncMs: 0.1 };
/** The limits of docs/operating/deploy.md#sizing. */
const SLOWEST: Limits = { roundTripMs: 1_000, syncMs: 200 };
/** The zones of one region, with cloud disks. */
const NEAR: Limits = { roundTripMs: 10, syncMs: 5 };
/**
 * The share of runs that may get a slow site. It is limited, because such a run has few operations and elections, and
 * so seldom hits bugs that need a rare order of events.
 */
const SHARE_OF_SLOW_SITES = 1 / 3;
/** A shorter run gets no slow site, because it could be over before its cluster has formed, and so test nothing. */
const LEAST_MS_ON_SLOW_SITE = 20_000;

/**
 * Draws the trial's site from the whole range that the manual supports. Some plans also use that range for the run
 * itself. If the election timeout is given, it limits the round-trip time of the run's site.
 */
export function withAnySite(plan: Plan, given: Pick<Partial<Plan>, 'site' | 'electionTimeoutMs'>): Plan {
  const allowedMs = (given.electionTimeoutMs ?? Infinity) / ROUND_TRIPS_PER_TIMEOUT;
  const hasTime = plan.durationMs >= LEAST_MS_ON_SLOW_SITE;
  const widest = hasTime && new SeededRandom(plan.seed ^ 0xfa4).chance(SHARE_OF_SLOW_SITES) ? SLOWEST : NEAR;
  const limits = { ...widest, roundTripMs: Math.min(widest.roundTripMs, allowedMs) };
  const site = given.site ?? chooseSite(plan.seed, limits);
  const trialSite = given.site ?? chooseSite(plan.seed, SLOWEST);
  const placed = { ...tunedTo(site, plan), site, trialSite };
  // No bulk transactions on a distant site. A client that reads those keys one per page would need minutes, because
  // each page takes a round trip.
  if (plan.keysLoad !== undefined && isDistant(site)) placed.keysLoad = { ...plan.keysLoad, bulk: 0 };
  if (plan.limits === undefined) return placed;
  // No client could write if its session expired between being opened and being used.
  const sessionTtlMs = Math.max(plan.limits.sessionTtlMs, allowanceMs(site));
  return { ...placed, limits: { ...plan.limits, sessionTtlMs } };
}

/**
 * Raises the election timeout to suit the site and leaves the heartbeat unchanged, as an operator who follows the
 * manual would.
 */
export function tunedTo(site: Site, plan: Plan): Plan {
  const neededMs = Math.ceil(ROUND_TRIPS_PER_TIMEOUT * site.roundTripMs);
  return { ...plan, electionTimeoutMs: Math.max(plan.electionTimeoutMs, neededMs) };
}

/** Whether the site's regions are further apart than the zones of one region. */
export function isDistant(site: Site | undefined): site is Site {
  return site !== undefined && site.roundTripMs > NEAR.roundTripMs;
}

/** The extra time that a client in another region than the leader's may need to find the leader and call it. */
export function travelMs(site: Site | undefined): number {
  return isDistant(site) ? Math.ceil(8 * site.roundTripMs) : 0;
}

/** The extra time that the site may add to a call that needs a session and waits behind another write. */
export function allowanceMs(site: Site | undefined): number {
  return site === undefined ? 0 : Math.ceil(4 * (site.roundTripMs + site.syncMs));
}

/**
 * Runs the plan on a site with short delays. This is for plans whose faults and events are closely timed, and would no
 * longer coincide on a slow site.
 */
export function withNearSite(plan: Plan): Plan {
  return { ...plan, site: chooseSite(plan.seed, NEAR), trialSite: chooseSite(plan.seed, SLOWEST) };
}

/** Uses its own random source, so that the rest of the plan is unaffected. */
function chooseSite(seed: number, limits: Limits): Site {
  const random = new SeededRandom(seed ^ 0x517e);
  const draw = (name: keyof Limits): number => {
    const most = limits[name];
    // A purely logarithmic distribution would seldom come near the limit, which is where the bugs are.
    const least = random.pick([QUICKEST[name], QUICKEST[name], QUICKEST[name], most / 10, most / 10, most]);
    return Math.min(most, Number((least * (most / least) ** random.fraction()).toPrecision(2)));
  };
  return { regions: random.pick([2, 3, 3, 20]), roundTripMs: draw('roundTripMs'), syncMs: draw('syncMs') };
}
