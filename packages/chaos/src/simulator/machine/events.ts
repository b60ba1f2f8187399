import type { SeededRandom } from '@seaworthy/core/testing';
import { z } from 'zod';

import { ms } from '../engine/plan-schema.ts';

/** An event that affects the whole cluster, as opposed to a fault of a single member. */
export type ClusterEvent =
  /** The clients pause, and all clocks advance by `forMs`. */
  | { readonly type: 'quiet'; readonly atMs: number; readonly forMs: number }
  /** A new cluster is created from a backup, or from one member's disk. Nothing that was committed is lost. */
  | { readonly type: 'restore' | 'recover'; readonly atMs: number }
  /**
   * A backup or a copy of a disk is set aside. After all other checks, a new cluster is created from it, which loses
   * all later commands.
   */
  | { readonly type: 'keep-backup' | 'keep-disk'; readonly atMs: number };

export const clusterEvent: z.ZodType<ClusterEvent> = z.union([
  z.strictObject({ type: z.literal('quiet'), atMs: ms, forMs: z.number().min(0) }),
  z.strictObject({ type: z.enum(['restore', 'recover', 'keep-backup', 'keep-disk']), atMs: ms }),
]);

/**
 * The lengths of quiet periods. The first exceeds the time for which a member trusts its estimate of the other members'
 * clocks. The second exceeds an hour, and the third a day.
 */
const QUIET_MS = [90_000, 7_200_000, 172_800_000];

/** Draws the events of a run. Any three consecutive seeds together include every kind of event. */
export function chooseEvents(
  seed: number,
  random: SeededRandom,
  { durationMs, maxQuietMs }: { readonly durationMs: number; readonly maxQuietMs: number },
): readonly ClusterEvent[] {
  const around = (part: number): number => Math.round(durationMs * (part + 0.1 * random.fraction()));
  const quiet = (part: number, forMs: number): ClusterEvent[] =>
    maxQuietMs === 0 ? [] : [{ type: 'quiet', atMs: around(part), forMs: Math.min(forMs, maxQuietMs) }];
  if (seed % 3 === 1) return [...quiet(0.4, random.pick(QUIET_MS)), ...quiet(0.7, maxQuietMs)];
  const [kept, rebuild] =
    seed % 3 === 2 ? (['keep-disk', 'restore'] as const) : (['keep-backup', 'recover'] as const);
  return [
    { type: kept, atMs: around(0.25) },
    { type: rebuild, atMs: around(0.4) },
    ...(random.chance(0.5) ? quiet(0.7, random.pick(QUIET_MS)) : []),
  ];
}
