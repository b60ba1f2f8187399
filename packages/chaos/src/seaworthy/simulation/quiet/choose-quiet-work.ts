import { SeededRandom } from '@seaworthy/core/testing';

import type { Limits, QuietWork } from '../plan.ts';

const KINDS: readonly QuietWork['type'][] = ['put', 'get', 'put', 'lease', 'get-during-pause', 'put', 'get'];
/**
 * The quiet phase tests session expiry only up to this TTL. Waiting for a longer TTL would take too much of a run's
 * time.
 */
const MAX_SESSION_TTL_MS = 1_000;

/** Draws the requests of the quiet phase. Uses its own random source, so that the rest of the plan is unaffected. */
export function chooseQuietWork(seed: number, limits: Limits | null): readonly QuietWork[] {
  const random = new SeededRandom(seed ^ 0x1d1e);
  const hasShortSessions = limits !== null && limits.sessionTtlMs <= MAX_SESSION_TTL_MS;
  return [...KINDS, ...(hasShortSessions ? (['session'] as const) : [])].map((type) => {
    const node = random.pick(['leader', 'follower'] as const);
    // A read that comes soon after a write can reach a follower which has not yet learned that the write is committed.
    const afterMs = random.below(type === 'get' ? random.pick([1, 30, 400]) : 600);
    return type === 'lease'
      ? { type, node, afterMs, ttlMs: 50 + random.below(500) }
      : { type, node, afterMs };
  });
}
