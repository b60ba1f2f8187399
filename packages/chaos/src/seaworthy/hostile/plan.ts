import { SeededRandom } from '@seaworthy/core/testing';

import { shuffle } from '../../runner/nemesis/interface/shuffle.ts';
import { KIND_NAMES, type KindName } from './kinds/index.ts';

/** Estimates of the time to start the servers, and to check them at the end. */
const STARTING_MS = 4_000;
const ENDING_MS = 4_000;
const LEAST_STEP_MS = 3_200;
/** The number of steps at the end in which several kinds of clients run together. */
const MIXED_STEPS = 3;
const MIXED_KINDS = 4;

export interface HostilePlan {
  /** How long the baseline client runs alone. */
  readonly aloneMs: number;
  /** When the last step is to end, counted from the start. */
  readonly stepsEndMs: number;
  /** For each step, the kinds of clients that run together. */
  readonly steps: readonly (readonly KindName[])[];
}

/**
 * Divides the time among the kinds of clients. Each kind first runs alone, and then some kinds run together. If there
 * is too little time for that, all kinds run in groups.
 */
export function planHostile(
  timeLimitMs: number,
  seed: number,
  only: readonly KindName[] = KIND_NAMES,
): HostilePlan {
  const random = new SeededRandom(seed);
  const aloneMs = Math.min(20_000, Math.max(3_000, timeLimitMs * 0.1));
  const stepsEndMs = timeLimitMs - ENDING_MS;
  const most = Math.max(1, Math.floor((stepsEndMs - STARTING_MS - aloneMs) / LEAST_STEP_MS));
  const mixed = only.length < MIXED_KINDS ? 0 : MIXED_STEPS;
  if (only.length + mixed > most) {
    const size = Math.ceil(only.length / most);
    return { aloneMs, stepsEndMs, steps: inGroups(shuffle(only, random), size) };
  }
  const together = Array.from({ length: mixed }, () => shuffle(only, random).slice(0, MIXED_KINDS));
  return { aloneMs, stepsEndMs, steps: [...only.map((kind) => [kind]), ...together] };
}

function inGroups<Item>(items: readonly Item[], size: number): Item[][] {
  const count = Math.ceil(items.length / size);
  return Array.from({ length: count }, (_, group) => items.slice(group * size, (group + 1) * size));
}
